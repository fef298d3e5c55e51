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

  /** Whether it was sent after the outcomes of two received messages. */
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
    if (isSure(number, again)) {
      return true;
    }
    if (again) {
      return false;
    }
    long sequence = number.sequence();
    if (first == 0) {
      first = sequence;
    } else if (second == 0 && sequence != first) {
      second = sequence;
    }
    return false;
  }
}
