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
 * @param lowestWaitingNumber the lowest number that arrived too early; 0 if none did
 * @param highestWaitingNumber the highest number that arrived too early
 * @param waitingSinceMillis since when the number after {@code lastNumber} is missing; 0 if it is
 *     not
 */
public record VersionGuardKeyState(
    long epoch,
    long lastNumber,
    NumberRanges skippedNumbers,
    long lowestWaitingNumber,
    long highestWaitingNumber,
    long waitingSinceMillis) {

  static final VersionGuardKeyState NEW =
      new VersionGuardKeyState(0, 0, NumberRanges.NONE, 0, 0, 0);

  /** Records that a number was processed, or skipped with all up to it. */
  public VersionGuardKeyState advanceTo(
      long number, long messageEpoch, NumberRanges skipped, long nowMillis) {
    boolean more = highestWaitingNumber > number;
    long first = lowestWaitingNumber > number ? lowestWaitingNumber : highestWaitingNumber;
    return new VersionGuardKeyState(
        Math.max(epoch, messageEpoch),
        number,
        skipped.limitRangeCount(number),
        more ? first : 0,
        more ? highestWaitingNumber : 0,
        more ? nowMillis : 0);
  }

  /** Records that a number arrived too early. */
  VersionGuardKeyState withWaitingNumber(long number, NumberRanges skipped, long nowMillis) {
    return new VersionGuardKeyState(
        epoch,
        lastNumber,
        skipped.limitRangeCount(lastNumber),
        lowestWaitingNumber == 0 ? number : Math.min(lowestWaitingNumber, number),
        Math.max(highestWaitingNumber, number),
        waitingSinceMillis == 0 ? nowMillis : waitingSinceMillis);
  }
}
