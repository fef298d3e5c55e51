// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.message.LaneNumber;

/**
 * Decides from which number on a chain is checked if its beginning is unknown. Only messages that
 * were sent after the outcomes of two received messages can be missed: the broker stores them
 * behind one of those two, unless it stored both late, after their outcomes. Pure.
 */
final class ChainStart {
  private long first;
  private long second;

  /** Arrivals from the first one on; a duplicate among them hides an absent number. */
  private long arrivals;

  private boolean anyRedelivered;

  long first() {
    return first;
  }

  /**
   * How many numbers from the first arrival up to this one, exclusive, have not arrived. None if
   * there were redeliveries, between which acknowledged messages are absent as a matter of course.
   */
  long absentBelow(long end) {
    return anyRedelivered ? 0 : end - first - arrivals;
  }

  /** Whether this message was sent after the outcomes of two received messages were known. */
  boolean isSure(LaneNumber number, boolean again) {
    return !again && second > 0 && number.promised() >= Math.max(first, second);
  }

  /**
   * Handles an arrival; returns whether messages sent after it can be missed.
   *
   * @param again whether it was delivered before: messages between two such ones may have been
   *     acknowledged at that time
   */
  boolean suffices(LaneNumber number, boolean again) {
    long sequence = number.sequence();
    arrivals += sequence >= first ? 1 : 0;
    anyRedelivered |= again;
    if (isSure(number, again)) {
      return true;
    }
    if (again) {
      return false;
    }
    if (first == 0) {
      first = sequence;
    } else if (second == 0 && sequence != first) {
      second = sequence;
    }
    return false;
  }
}
