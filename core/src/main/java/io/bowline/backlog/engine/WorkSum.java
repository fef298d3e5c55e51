// SPDX-License-Identifier: Apache-2.0
package io.bowline.backlog.engine;

/**
 * Sums of measurements of a member since its start, so that the difference of two of them describes
 * the time between. Immutable.
 *
 * @param looks how many measurements
 * @param atWork messages that were being handled
 * @param lines keys with messages in memory, and messages without a key: the possible concurrency
 * @param held messages in memory
 * @param ofOneKey those of the key with the most messages
 */
public record WorkSum(long looks, long atWork, long lines, long held, long ofOneKey) {
  /** The sums before the first measurement. */
  public static final WorkSum ZERO = new WorkSum(0, 0, 0, 0, 0);

  /** Adds a measurement. */
  public WorkSum plus(
      long runningMessages, long keyQueueCount, long bufferedMessages, long busiestKeyMessages) {
    return new WorkSum(
        looks + 1,
        atWork + runningMessages,
        lines + keyQueueCount,
        held + bufferedMessages,
        ofOneKey + busiestKeyMessages);
  }

  WorkSum minus(WorkSum earlier) {
    return new WorkSum(
        looks - earlier.looks,
        atWork - earlier.atWork,
        lines - earlier.lines,
        held - earlier.held,
        ofOneKey - earlier.ofOneKey);
  }
}
