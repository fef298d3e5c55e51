// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.version;

import io.bowline.message.Stamp;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The numbers of a key that were applied by a version of Bowline that keeps no {@link
 * VersionProofs}, before an upgrade or during it. Such a version advances the key without this
 * record, which is how its numbers are found. Times are milliseconds since 1970. Pure.
 *
 * @param lastTrackedNumber the last number of the key when this record was written
 * @param numbers the numbers without a proof
 * @param epoch the greatest epoch of their messages
 * @param appliedByMillis none of them was applied later, by the database's clock
 */
record UnprovenNumbers(
    long lastTrackedNumber, NumberRanges numbers, long epoch, long appliedByMillis) {
  static final UnprovenNumbers NONE = new UnprovenNumbers(0, NumberRanges.NONE, 0, 0);

  /** How far the clock of a sender may be ahead of the database's: 5 s. */
  private static final long MAX_CLOCK_SKEW_MILLIS = 5_000;

  /** An epoch is the time at which its producer was opened, and this many random bits. */
  private static final int EPOCH_RANDOM_BITS = 20;

  private static final Pattern UUID_V7 =
      Pattern.compile("([0-9a-f]{8})-([0-9a-f]{4})-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}");

  /**
   * Adds the numbers by which a key has advanced since this record was written.
   *
   * @param touchedAt when the key was last changed
   */
  UnprovenNumbers catchUpWith(VersionState key, long touchedAt) {
    if (key.lastNumber() < lastTrackedNumber) {
      return NONE.catchUpWith(key, touchedAt); // the row of the key was deleted, and began again
    }
    if (key.lastNumber() == lastTrackedNumber) {
      return this;
    }
    NumberRanges more =
        numbers
            .withRange(lastTrackedNumber + 1, key.lastNumber())
            .limitRangeCount(key.lastNumber());
    return new UnprovenNumbers(key.lastNumber(), more, key.epoch(), touchedAt);
  }

  /** The record after this version has advanced the key to a number. */
  UnprovenNumbers withLastTrackedNumber(long last) {
    return new UnprovenNumbers(last, numbers, epoch, appliedByMillis);
  }

  /**
   * Whether a message may be the one that was applied under its number: nothing shows that it is
   * another.
   *
   * @param resentMillis for how long later producers may send a message again; 0 if they never do
   */
  boolean mayInclude(String messageId, Stamp stamp, long number, long resentMillis) {
    boolean resent =
        resentMillis > 0 && (stamp.epoch() >> EPOCH_RANDOM_BITS) <= appliedByMillis + resentMillis;
    return numbers.contains(number)
        && messageId.equals(stamp.id())
        && (stamp.epoch() <= epoch || resent)
        && !isCreatedLater(messageId);
  }

  /** Ids are UUIDs of version 7 by default, which begin with their time. */
  private boolean isCreatedLater(String messageId) {
    Matcher uuid = UUID_V7.matcher(messageId);
    return uuid.matches()
        && Long.parseLong(uuid.group(1) + uuid.group(2), 16)
            > appliedByMillis + MAX_CLOCK_SKEW_MILLIS;
  }
}
