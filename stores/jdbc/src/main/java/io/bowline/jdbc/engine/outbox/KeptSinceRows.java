// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.outbox.OutboxNoteRows.Note;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.outbox.LaneLease;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Records since when an outbox has kept every sent message, in one transaction. Times are
 * milliseconds since 1970.
 *
 * <p>Each lease raises the epoch of its lane by one, and a relay that keeps messages notes the
 * epochs that it gets. An epoch without a note was therefore that of a relay which may have kept
 * nothing, such as one of an earlier release.
 */
public final class KeptSinceRows {
  /** The number of the purge's note. Those of lanes have the lane's number. */
  private static final long PURGE = -1;

  private static final String SELECT_EPOCHS =
      "select lane, epoch from bowline_outbox_lane where outbox = ?";

  private final Transaction transaction;
  private final String outboxName;
  private final OutboxNoteRows notes;

  public KeptSinceRows(Transaction transaction, String outboxName) {
    this.transaction = transaction;
    this.outboxName = outboxName;
    this.notes = new OutboxNoteRows(transaction, "kept since", outboxName);
  }

  /** Notes the leases that a relay which keeps messages has taken in this transaction. */
  public void recordLeases(List<LaneLease> taken) throws SQLException {
    if (taken.isEmpty()) {
      return;
    }
    long now = transaction.queryNowMillis();
    Map<Long, Note> earlier = readNotes();
    notes.write(
        taken.stream()
            .map(lease -> {
              Note last = noteOf(earlier, lease.lane());
              boolean unbroken = last.value() == lease.epoch() - 1;
              return new Note(lease.lane(), lease.epoch(), unbroken ? last.time() : now);
            })
            .toList());
  }

  /** Notes that messages which were sent up to this time have been deleted. */
  void recordPurge(long sentUpTo) throws SQLException {
    notes.raiseTime(PURGE, sentUpTo + 1);
  }

  /**
   * The time since which every sent message is kept. It is 0 if no message was ever deleted or
   * nothing is recorded, and the greatest value while a lane's last relay may have kept nothing.
   */
  public long read() throws SQLException {
    List<Map.Entry<Integer, Long>> epochs =
        transaction.queryList(
            SELECT_EPOCHS, row -> Map.entry(row.getInt(1), row.getLong(2)), outboxName);
    // Read second, so that a lease which is taken meanwhile does not seem to lack its note.
    Map<Long, Note> all = readNotes();
    boolean isBroken =
        all.keySet().stream().anyMatch(number -> number != PURGE)
            && epochs.stream()
                .anyMatch(lane -> noteOf(all, lane.getKey()).value() < lane.getValue());
    return isBroken ? Long.MAX_VALUE : all.values().stream().mapToLong(Note::time).max().orElse(0);
  }

  private static Note noteOf(Map<Long, Note> all, long lane) {
    return all.getOrDefault(lane, new Note(lane, 0, 0));
  }

  private Map<Long, Note> readNotes() throws SQLException {
    Map<Long, Note> byNumber = new HashMap<>();
    notes.readAll().forEach(note -> byNumber.put(note.number(), note));
    return byNumber;
  }
}
