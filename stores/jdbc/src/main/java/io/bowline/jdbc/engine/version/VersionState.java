// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.version;

/**
 * The state of one key in a version guard. Times are milliseconds since 1970 by the database's
 * clock. Pure.
 *
 * @param epoch the greatest epoch whose messages were processed
 * @param last the last number that was processed or skipped; 0 before the first
 * @param without skipped numbers, and numbers above {@code lastNumber} that will be skipped because
 *     the producer voided them or they were given up
 * @param waitsFirst the lowest number that arrived too early; 0 if none did
 * @param waitsLast the highest number that arrived too early
 * @param waitsSince since when the number after {@code lastNumber} is missing; 0 if it is not
 */
public record VersionState(
    long epoch, long last, NumberRanges without, long waitsFirst, long waitsLast, long waitsSince) {

  static final VersionState NEW = new VersionState(0, 0, NumberRanges.NONE, 0, 0, 0);

  /** Records that a number was processed, or skipped with all up to it. */
  public VersionState at(long number, long epochThen, NumberRanges skipped, long now) {
    boolean more = waitsLast > number;
    long first = waitsFirst > number ? waitsFirst : waitsLast;
    return new VersionState(
        Math.max(epoch, epochThen),
        number,
        skipped.bounded(number),
        more ? first : 0,
        more ? waitsLast : 0,
        more ? now : 0);
  }

  /** Records that a number arrived too early. */
  VersionState waiting(long number, NumberRanges skipped, long now) {
    return new VersionState(
        epoch,
        last,
        skipped.bounded(last),
        waitsFirst == 0 ? number : Math.min(waitsFirst, number),
        Math.max(waitsLast, number),
        waitsSince == 0 ? now : waitsSince);
  }
}
