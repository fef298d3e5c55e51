// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.message.LaneNumber;

/**
 * Decides from which sequence number on a chain is checked for gaps, if the consumer has not seen
 * its beginning. Checking starts with a message that was sent after the producer knew the results
 * of two messages that arrived here. The broker stores it behind one of those two, unless it stored
 * both only after those results. Pure.
 */
final class GapBaselineFinder {
  private long firstArrivedNumber;
  private long secondArrivedNumber;

  /**
   * How many messages have arrived with the first received sequence number or a higher one.
   * Duplicates count too, so each can hide an absent number.
   */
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

  /**
   * Whether gap checking can start with this message: it is no redelivery, and was sent after the
   * producer knew the results of the first two messages that arrived here.
   */
  boolean isReliableBaseline(LaneNumber number, boolean redelivered) {
    return !redelivered
        && secondArrivedNumber > 0
        && number.promised() >= Math.max(firstArrivedNumber, secondArrivedNumber);
  }

  /**
   * Records an arriving message, and returns whether the later sequence numbers can be checked for
   * gaps.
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
