// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.message.Received;
import io.bowline.transport.Delivery;
import java.util.HashMap;
import java.util.Map;

/**
 * Counts dead letters in a first pass, to choose between appending marks for the selected ones and
 * writing all others back to their topic. Pure.
 */
final class ReplayStrategyChooser {
  /**
   * If at most this many dead letters are not selected, they are always written back to their
   * topic. That leaves an accurate backlog and no marks.
   */
  static final int MAX_LETTERS_ALWAYS_WRITTEN_BACK = 1_000;

  private final ReplayRequest request;
  private final DeadLetterMarks marks;
  private final DeadLetterReorderBuffer orderCheck;
  private final Map<Integer, Long> recordCountByLane = new HashMap<>();
  private long matchingCount;
  private long nonMatchingCount;
  private boolean outOfOrder;

  ReplayStrategyChooser(ReplayRequest request, DeadLetterMarks marks) {
    this.request = request;
    this.marks = marks;
    this.orderCheck = new DeadLetterReorderBuffer(request);
  }

  void add(Delivery delivery, Received record) {
    recordCountByLane.merge(delivery.lane(), 1L, Long::sum);
    marks.recordIfMark(delivery);
    if (!marks.isUnsettledLetter(record) || request.isOfOtherGroup(record)) {
      return;
    }
    if (!request.criteria().matchesBuiltInConditions(record)) {
      nonMatchingCount++;
    } else if (++matchingCount <= DeadLetterMarks.MAX_WRITTEN_MARKS) {
      orderCheck.add(delivery);
      outOfOrder |= orderCheck.recordAndCheckOvertaken(orderCheck.first());
      orderCheck.removeFirst();
    }
  }

  DeadLetterCountdown countdown() {
    return DeadLetterCountdown.of(recordCountByLane);
  }

  /**
   * Whether it costs less to append a mark, a record that declares a letter settled, for each
   * selected letter than to write all others back to the topic. Letters that are out of order need
   * the write-back, which sorts them. Letters that are already settled were counted before their
   * marks were read, so they are subtracted.
   */
  boolean prefersMarksToWriteBack() {
    long staying = nonMatchingCount - marks.letterMarkCount();
    if (matchingCount == 0) {
      return staying > 0;
    }
    return staying > Math.max(MAX_LETTERS_ALWAYS_WRITTEN_BACK, matchingCount)
        && marks.letterMarkCount() + matchingCount <= DeadLetterMarks.MAX_WRITTEN_MARKS
        && !outOfOrder;
  }

  boolean isEmpty() {
    return recordCountByLane.isEmpty();
  }
}
