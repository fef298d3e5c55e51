// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.message.Received;
import io.bowline.transport.Delivery;
import java.util.HashMap;
import java.util.Map;

/**
 * Counts dead letters in a first pass, to choose between appending tombstones for the selected ones
 * and writing all others back to their topic. Pure.
 */
final class Survey {
  /**
   * If at most this many dead letters are not selected, they are always written back to their
   * topic. That leaves an accurate backlog and no tombstones.
   */
  static final int MAX_LETTERS_ALWAYS_WRITTEN_BACK = 1_000;

  private final Selection selection;
  private final Marks tombstones;
  private final UnreadLetters orderCheck;
  private final Map<Integer, Long> recordCountByLane = new HashMap<>();
  private long matchingCount;
  private long nonMatchingCount;
  private boolean outOfOrder;

  Survey(Selection selection, Marks tombstones) {
    this.selection = selection;
    this.tombstones = tombstones;
    this.orderCheck = new UnreadLetters(selection);
  }

  void add(Delivery delivery, Received record) {
    recordCountByLane.merge(delivery.lane(), 1L, Long::sum);
    tombstones.recordIfTombstone(delivery);
    if (!tombstones.isUnsettledLetter(record) || selection.isOfOtherGroup(record)) {
      return;
    }
    if (!selection.criteria().matchesBuiltInConditions(record)) {
      nonMatchingCount++;
    } else if (++matchingCount <= Marks.MAX_WRITTEN_TOMBSTONES) {
      orderCheck.add(delivery);
      outOfOrder |= orderCheck.recordAndCheckOvertaken(orderCheck.first());
      orderCheck.removeFirst();
    }
  }

  RemainingRecords countdown() {
    return RemainingRecords.of(recordCountByLane);
  }

  /**
   * Whether it costs less to append a tombstone, a record that declares a letter settled, for each
   * selected letter than to write all others back to the topic. Letters that are out of order need
   * the write-back, which sorts them. Letters that are already settled were counted before their
   * tombstones were read, so they are subtracted.
   */
  boolean prefersTombstonesToWriteBack() {
    long staying = nonMatchingCount - tombstones.letterTombstoneCount();
    if (matchingCount == 0) {
      return staying > 0;
    }
    return staying > Math.max(MAX_LETTERS_ALWAYS_WRITTEN_BACK, matchingCount)
        && tombstones.letterTombstoneCount() + matchingCount <= Marks.MAX_WRITTEN_TOMBSTONES
        && !outOfOrder;
  }

  boolean isEmpty() {
    return recordCountByLane.isEmpty();
  }
}
