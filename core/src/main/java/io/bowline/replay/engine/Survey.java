// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.message.Received;
import io.bowline.transport.Delivery;
import java.util.HashMap;
import java.util.Map;

/** What a first pass finds out, to decide how dead letters are changed. Pure. */
final class Survey {
  /**
   * Up to this many letters that stay are written back, which leaves a true backlog and no marks.
   */
  static final int ALWAYS_WRITE_BACK_UP_TO = 1_000;

  private final Selection selection;
  private final Marks marks;
  private final UnreadLetters orderCheck;
  private final Map<Integer, Long> recordCountByLane = new HashMap<>();
  private long matchingCount;
  private long nonMatchingCount;
  private boolean outOfOrder;

  Survey(Selection selection, Marks marks) {
    this.selection = selection;
    this.marks = marks;
    this.orderCheck = new UnreadLetters(selection);
  }

  void add(Delivery delivery, Received record) {
    recordCountByLane.merge(delivery.lane(), 1L, Long::sum);
    marks.noteIfMark(delivery);
    if (!marks.isUnsettledLetter(record) || selection.isOfOtherGroup(record)) {
      return;
    }
    if (!selection.criteria().mayMatch(record)) {
      nonMatchingCount++;
    } else if (++matchingCount <= Marks.MAX_WRITTEN_MARKS) {
      orderCheck.add(delivery);
      outOfOrder |= orderCheck.wasOvertaken(orderCheck.first());
      orderCheck.removeFirst();
    }
  }

  Countdown countdown() {
    return Countdown.of(recordCountByLane);
  }

  /**
   * Whether marks cost less than writing back the letters that stay. Letters that are out of order
   * are left to the run that sorts them. A mark follows its letter, so settled ones were counted.
   */
  boolean favoursMarks() {
    long staying = nonMatchingCount - marks.size();
    if (matchingCount == 0) {
      return staying > 0;
    }
    return staying > Math.max(ALWAYS_WRITE_BACK_UP_TO, matchingCount)
        && marks.size() + matchingCount <= Marks.MAX_WRITTEN_MARKS
        && !outOfOrder;
  }

  boolean isEmpty() {
    return recordCountByLane.isEmpty();
  }
}
