// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.SeekableOutboxStore;
import io.bowline.outbox.engine.LaneQueue.Kept;
import io.bowline.outbox.engine.LaneQueue.Stalls;
import io.bowline.sequence.SequenceKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Reads a lane past the rows of stalled destinations and keys, which stay in the store and take no
 * memory. Before a row is passed on, the store confirms that no unread row precedes it, since that
 * could be an earlier one of its key. Confined to the tasks of its lane.
 */
final class LaneBypass {
  /**
   * The pause between two comparisons with the store, for each row that the relay skips: 2 µs. So
   * the database scans at most 500,000 index entries a second for them.
   */
  private static final long PAUSE_PER_ROW = TimeUnit.MICROSECONDS.toNanos(2);

  /** Without new rows, the comparison is repeated after this many pauses. */
  private static final int IDLE_PAUSES = 10;

  /** The shortest such interval: 1 s. */
  private static final long IDLE_INTERVAL = TimeUnit.SECONDS.toNanos(1);

  /**
   * For each skipped row that has to be read again, no further group is skipped for 1 ms: a slow
   * broker would otherwise cause one scan of the lane after the other.
   */
  private static final long CALM_PER_ROW = TimeUnit.MILLISECONDS.toNanos(1);

  private static final long LONGEST_CALM = TimeUnit.SECONDS.toNanos(30);

  private final SeekableOutboxStore store;
  private final LaneQueue queue;
  private final Destinations destinations;
  private final SkippedRows skipped = new SkippedRows();

  /** The skipped rows of all lanes of the relay, and this lane's part of them. */
  private final AtomicLong ofRelay;

  private long counted;
  private long comparedAt;
  private long calmUntil;

  /** The rows of skipped groups that are in memory. */
  private Kept kept = new Kept(0, 0);

  LaneBypass(
      SeekableOutboxStore store,
      LaneQueue queue,
      Destinations destinations,
      AtomicLong ofRelay,
      long now) {
    this.store = store;
    this.queue = queue;
    this.destinations = destinations;
    this.ofRelay = ofRelay;
    this.comparedAt = now;
    this.calmUntil = now;
  }

  boolean isActive() {
    return !skipped.groups().isEmpty();
  }

  long position() {
    return skipped.position();
  }

  /**
   * Skips the groups that are stalled, if their rows are in the way, and resumes the others.
   *
   * @param full whether the relay has no memory left
   * @return whether the lane should be read again
   */
  boolean update(Stalls stalls, boolean full, long now) {
    long position = skipped.position();
    int groups = skipped.groups().size();
    boolean inTheWay = isActive() || full || ReadPacing.areMany(stalls.rows(), stalls.bytes());
    if (inTheWay && now - calmUntil >= 0) {
      stalls.groups().keySet().forEach(skipped::add);
    }
    if (!isActive()) {
      return false;
    }
    kept = queue.evict(skipped.groups(), skipped::evicted);
    long before = skipped.count();
    for (RowGroup group : List.copyOf(skipped.groups())) {
      if (!stalls.groups().containsKey(group)) {
        skipped.resume(group);
      }
    }
    if (skipped.count() < before) {
      calmUntil = now + Math.min(LONGEST_CALM, (before - skipped.count()) * CALM_PER_ROW);
    }
    count();
    return skipped.position() != position || skipped.groups().size() != groups;
  }

  /**
   * Whether the lane is read now.
   *
   * @param behind whether there may be rows behind the position
   */
  boolean wantsMore(boolean behind, boolean full, long now) {
    long pause = ofRelay.get() * PAUSE_PER_ROW;
    int moving = queue.size() - kept.rows();
    return now - comparedAt >= (behind ? pause : idleInterval())
        && (moving <= 0 || (!full && ReadPacing.areFew(moving, queue.bytes() - kept.bytes())));
  }

  private long idleInterval() {
    return Math.max(IDLE_INTERVAL, IDLE_PAUSES * ofRelay.get() * PAUSE_PER_ROW);
  }

  /**
   * Reads on, and adds the rows that are not skipped to the queue. No confirmed row may be waiting
   * for its deletion.
   *
   * @return the rows that were read; null if the position went back instead
   */
  @Nullable List<OutboxRow> read(LaneLease lease, int most, long bytes, long now) {
    List<OutboxRow> rows =
        store
            .readAfter(Map.of(lease, skipped.position()), most, bytes)
            .getOrDefault(lease, List.of());
    List<@Nullable RowGroup> groups = new ArrayList<>(rows.size());
    List<OutboxRow> fresh = new ArrayList<>();
    for (OutboxRow row : rows) {
      if (queue.containsAnotherUnderIdOf(row)) {
        skipped.add(OrderKey.of(row)); // until the next update, which has it read again
      }
      RowGroup group =
          queue.contains(row.id()) && !queue.containsAnotherUnderIdOf(row) ? null : groupOf(row);
      groups.add(group);
      if (group == null) {
        fresh.add(row);
      }
    }
    // After the read: an earlier row of a key is committed before a later one is visible.
    boolean compares =
        !fresh.isEmpty()
            || now - comparedAt >= idleInterval()
            || (!rows.isEmpty() && !holdsLastMessage(lease)); // these rows would hide a restore
    if (compares && wentBack(lease, now)) {
      return null;
    }
    for (int i = 0; i < rows.size(); i++) {
      RowGroup group = groups.get(i);
      if (group == null) {
        skipped.taken(rows.get(i).id());
      } else {
        skipped.skipped(group, rows.get(i).id(), Rows.messageId(rows.get(i)));
      }
    }
    queue.add(fresh);
    count();
    return rows;
  }

  /**
   * Adds rows behind the position that are neither of these keys nor skipped. The position stays,
   * so these keys are read as before.
   */
  void readExcept(LaneLease lease, Set<SequenceKey> busy, int most, long now) {
    List<OutboxRow> rows =
        store.readExcept(lease, busy, skipped.position(), most, ReadPacing.READ_BYTES).stream()
            .filter(row -> groupOf(row) == null)
            .toList();
    if (!isActive()
        || (!rows.isEmpty() && queue.confirmed().count() == 0 && !wentBack(lease, now))) {
      queue.add(rows);
    }
  }

  private @Nullable RowGroup groupOf(OutboxRow row) {
    for (RowGroup group :
        List.of(destinations.beforeLookup(row), destinations.of(row), OrderKey.of(row))) {
      if (skipped.groups().contains(group)) {
        return group;
      }
    }
    return null;
  }

  /** Goes back until the store has just the rows up to the position that were read. */
  private boolean wentBack(LaneLease lease, long now) {
    long position = skipped.position();
    comparedAt = now;
    skipped.retain(queue::contains);
    for (int steps = 1; !matches(lease); steps *= 4) {
      skipped.back(steps);
    }
    count();
    return skipped.position() != position;
  }

  private boolean matches(LaneLease lease) {
    return skipped.position() == 0
        || (store.sumOfIds(lease, skipped.position()) == skipped.expectedSum()
            && holdsLastMessage(lease));
  }

  /**
   * After a restore, other messages may have the same ids, and so the same sum. A restore loses the
   * newest rows, so it is enough to look at the one with the highest id.
   */
  private boolean holdsLastMessage(LaneLease lease) {
    long id = skipped.highestId();
    if (id == 0) {
      return true;
    }
    SkippedRows.Last last = skipped.lastSkipped();
    return store.readAfter(Map.of(lease, id - 1), 1, 1).getOrDefault(lease, List.of()).stream()
        .filter(row -> row.id() == id)
        .anyMatch(
            row ->
                id == last.id()
                    ? Rows.messageId(row).equals(last.messageId())
                    : !queue.containsAnotherUnderIdOf(row));
  }

  private void count() {
    ofRelay.addAndGet(skipped.count() - counted);
    counted = skipped.count();
  }

  /** The lane was lost. */
  void clear() {
    skipped.clear();
    count();
  }
}
