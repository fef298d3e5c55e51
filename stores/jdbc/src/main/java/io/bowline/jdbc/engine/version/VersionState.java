// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.version;

/**
 * The state of one key in a version guard. Times are milliseconds since 1970 by the database's
 * clock. Pure.
 *
 * @param epoch the greatest epoch whose messages were processed
 * @param lastNumber the last number that was processed or skipped; 0 before the first
 * @param skippedNumbers skipped numbers, and numbers above {@code lastNumber} that will be skipped
 *     because the producer voided them or they were given up
 * @param lowestWaiting the lowest number that arrived too early; 0 if none did
 * @param highestWaiting the highest number that arrived too early
 * @param waitingSinceMillis since when the number after {@code lastNumber} is missing; 0 if it is
 *     not
 */
public record VersionState(
    long epoch,
    long lastNumber,
    NumberRanges skippedNumbers,
    long lowestWaiting,
    long highestWaiting,
    long waitingSinceMillis) {

  static final VersionState NEW = new VersionState(0, 0, NumberRanges.NONE, 0, 0, 0);

  /** Records that a number was processed, or skipped with all up to it. */
  public VersionState advanceTo(long number, long epochThen, NumberRanges skipped, long now) {
    boolean more = highestWaiting > number;
    long first = lowestWaiting > number ? lowestWaiting : highestWaiting;
    return new VersionState(
        Math.max(epoch, epochThen),
        number,
        skipped.limitRangeCount(number),
        more ? first : 0,
        more ? highestWaiting : 0,
        more ? now : 0);
  }

  /** Records that a number arrived too early. */
  VersionState withWaitingNumber(long number, NumberRanges skipped, long now) {
    return new VersionState(
        epoch,
        lastNumber,
        skipped.limitRangeCount(lastNumber),
        lowestWaiting == 0 ? number : Math.min(lowestWaiting, number),
        Math.max(highestWaiting, number),
        waitingSinceMillis == 0 ? now : waitingSinceMillis);
  }
}
