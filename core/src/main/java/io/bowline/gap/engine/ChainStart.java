// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.message.LaneNumber;

/**
 * Decides from which number on a chain is checked if its beginning is unknown. Only messages that
 * were sent after the outcomes of two received messages can be missed: the broker stores them
 * behind one of those two, unless it stored both late, after their outcomes. Pure.
 */
final class ChainStart {
  private long firstArrivedNumber;
  private long secondArrivedNumber;

  /** Arrivals from the first one on; a duplicate among them hides an absent number. */
  private long arrivalCount;

  private boolean anyRedelivered;

  long firstArrivedNumber() {
    return firstArrivedNumber;
  }

  /**
   * How many numbers from the first arrival up to this one, exclusive, have not arrived. None if
   * there were redeliveries, between which acknowledged messages are absent as a matter of course.
   */
  long countAbsentBelow(long end) {
    return anyRedelivered ? 0 : end - firstArrivedNumber - arrivalCount;
  }

  /** Whether this message was sent after the outcomes of two received messages were known. */
  boolean isReliableBaseline(LaneNumber number, boolean redelivered) {
    return !redelivered
        && secondArrivedNumber > 0
        && number.promised() >= Math.max(firstArrivedNumber, secondArrivedNumber);
  }

  /**
   * Handles an arrival; returns whether messages sent after it can be missed.
   *
   * @param redelivered whether it was delivered before: messages between two such ones may have
   *     been acknowledged at that time
   */
  boolean recordAndCheckBaseline(LaneNumber number, boolean redelivered) {
    long sequence = number.sequence();
    arrivalCount += sequence >= firstArrivedNumber ? 1 : 0;
    anyRedelivered |= redelivered;
    if (isReliableBaseline(number, redelivered)) {
      return true;
    }
    if (redelivered) {
      return false;
    }
    if (firstArrivedNumber == 0) {
      firstArrivedNumber = sequence;
    } else if (secondArrivedNumber == 0 && sequence != firstArrivedNumber) {
      secondArrivedNumber = sequence;
    }
    return false;
  }
}
