// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.version;

import io.bowline.message.Stamp;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The numbers of a key that were applied by a version of Bowline that keeps no {@link
 * VersionGuardMessageRows}, before an upgrade or during it. Such a version advances the key without
 * this record, which is how its numbers are found. Times are milliseconds since 1970. Pure.
 *
 * @param lastTrackedNumber the last number of the key when this record was written
 * @param numbersAppliedWithoutId the numbers whose message ids were not recorded
 * @param highestEpoch the greatest epoch of their messages
 * @param latestAppliedAtMillis none of them was applied later, by the database's clock
 */
record LegacyAppliedNumbers(
    long lastTrackedNumber,
    NumberRanges numbersAppliedWithoutId,
    long highestEpoch,
    long latestAppliedAtMillis) {
  static final LegacyAppliedNumbers NONE = new LegacyAppliedNumbers(0, NumberRanges.NONE, 0, 0);

  /** How far the clock of a sender may be ahead of the database's: 5 s. */
  private static final long MAX_CLOCK_SKEW_MILLIS = 5_000;

  /** How many random bits follow the producer's opening time in an epoch. */
  private static final int EPOCH_RANDOM_BITS = 20;

  private static final Pattern UUID_V7 =
      Pattern.compile("([0-9a-f]{8})-([0-9a-f]{4})-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}");

  /**
   * Adds the numbers by which a key has advanced since this record was written.
   *
   * @param changedAtMillis when the key was last changed
   */
  LegacyAppliedNumbers withUntrackedNumbersOf(VersionGuardKeyState keyState, long changedAtMillis) {
    if (keyState.lastNumber() < lastTrackedNumber) {
      // The row of the key was deleted, and began again.
      return NONE.withUntrackedNumbersOf(keyState, changedAtMillis);
    }
    if (keyState.lastNumber() == lastTrackedNumber) {
      return this;
    }
    NumberRanges more =
        numbersAppliedWithoutId
            .withRange(lastTrackedNumber + 1, keyState.lastNumber())
            .limitRangeCount(keyState.lastNumber());
    return new LegacyAppliedNumbers(keyState.lastNumber(), more, keyState.epoch(), changedAtMillis);
  }

  /**
   * Returns this record after the current version of Bowline, which records message ids, has
   * advanced the key to a number.
   */
  LegacyAppliedNumbers withLastTrackedNumber(long lastNumber) {
    return new LegacyAppliedNumbers(
        lastNumber, numbersAppliedWithoutId, highestEpoch, latestAppliedAtMillis);
  }

  /**
   * Whether a message might be the one that was applied under its number: nothing shows that it is
   * another.
   *
   * @param resendWindowMillis for how long later producers may send a message again; 0 if they
   *     never do
   */
  boolean mayHaveBeenApplied(String messageId, Stamp stamp, long number, long resendWindowMillis) {
    boolean resent =
        resendWindowMillis > 0
            && (stamp.epoch() >> EPOCH_RANDOM_BITS) <= latestAppliedAtMillis + resendWindowMillis;
    return numbersAppliedWithoutId.contains(number)
        && messageId.equals(stamp.id())
        && (stamp.epoch() <= highestEpoch || resent)
        && !isIdCreatedAfterLastApplied(messageId);
  }

  /**
   * Whether a message id was created after the last of these numbers was applied. Ids are UUIDs of
   * version 7 by default, which begin with their time.
   */
  private boolean isIdCreatedAfterLastApplied(String messageId) {
    Matcher uuid = UUID_V7.matcher(messageId);
    return uuid.matches()
        && Long.parseLong(uuid.group(1) + uuid.group(2), 16)
            > latestAppliedAtMillis + MAX_CLOCK_SKEW_MILLIS;
  }
}
