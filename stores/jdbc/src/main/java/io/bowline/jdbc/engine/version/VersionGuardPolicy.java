// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.version;

import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.version.VersionGuardKeyRows.KeyOfSource;
import io.bowline.message.Stamp.KeyNumber;

/**
 * Decides whether a message is the next one of its key. Pure.
 *
 * @param epochMode how numbers of different producers of a source are related
 * @param acceptsAnyFirstNumber whether a new key may begin with any number
 * @param maxWaitMillis how long to wait for a missing number
 * @param skipsMissingNumbersAfterWait whether it is skipped then
 */
public record VersionGuardPolicy(
    EpochMode epochMode,
    boolean acceptsAnyFirstNumber,
    long maxWaitMillis,
    boolean skipsMissingNumbersAfterWait) {

  /** How numbers of different producers of a source are related. */
  public enum EpochMode {
    /** The numbers cannot be compared, because each producer counts separately. */
    SEPARATE_COUNTERS,
    /** The next producer continues the sequence, and never sends an old number. */
    CONTINUED,
    /** The next producer continues the sequence, and may resend messages of the previous one. */
    CONTINUED_WITH_RESENDS
  }

  /** The decision for a message. */
  public enum Verdict {
    /** The message is the next one of its key, and is processed. */
    APPLY,
    /** The message is processed although earlier numbers are missing: they were given up. */
    APPLY_PAST_HOLE,
    /** The message is processed out of order: it was refused, and an operator has admitted it. */
    APPLY_ADMITTED,
    /** This message was processed before. */
    DUPLICATE,
    /**
     * The message may be a duplicate: its number was processed by a version of Bowline that kept no
     * message ids.
     */
    ASSUMED_DUPLICATE,
    /** The message's number was processed, but nothing shows that it was by this message. */
    NUMBER_USED,
    /** The message's number was skipped, and later ones were processed. */
    LATE,
    /** A later producer uses numbers that an earlier one has used. */
    NUMBERS_WENT_BACK,
    /** An earlier key number has not arrived yet, so the message waits. */
    WAIT,
    /** An earlier number is missing, and did not arrive in time. */
    MISSING;

    /** Whether the handler is called. */
    boolean callsHandler() {
      return this == APPLY || this == APPLY_PAST_HOLE || this == APPLY_ADMITTED;
    }
  }

  /**
   * A decision, and the new state of the key.
   *
   * @param nextState for APPLY and APPLY_PAST_HOLE to be committed together with the effect
   */
  record Decision(Verdict verdict, VersionGuardKeyState nextState) {}

  /**
   * Decides by the number alone; {@link VersionGuardCheck} adds what is known of the message.
   *
   * @param number that of the stamp
   * @param epoch that of the stamp
   * @param nowMillis milliseconds since 1970 by the database's clock
   * @param isLowestWaiting whether it is known that no lower number waits in this member
   * @param unappliedNumbers numbers that have arrived, and have failed or waited; needed only if
   *     {@link #maySkipAheadTo}
   */
  Decision decide(
      VersionGuardKeyState state,
      KeyNumber number,
      long epoch,
      long nowMillis,
      boolean isLowestWaiting,
      NumberRanges unappliedNumbers) {
    long sequence = number.sequence();
    if (sequence <= state.lastNumber()) {
      return new Decision(verdictForAlreadyPassedNumber(state, sequence, epoch), state);
    }
    NumberRanges skipped =
        state
            .skippedNumbers()
            .withRange(Math.max(number.firstVoided(), state.lastNumber() + 1), number.lastVoided());
    NumberRanges past = skipped.withRange(state.lastNumber() + 1, sequence - 1).without(sequence);
    VersionGuardKeyState applied = state.advanceTo(sequence, epoch, past, nowMillis);
    if (skipped.containsAll(state.lastNumber() + 1, sequence - 1)
        || canStartSequenceAt(state, number, unappliedNumbers)) {
      return new Decision(Verdict.APPLY, applied);
    }
    VersionGuardKeyState waiting = state.withWaitingNumber(sequence, skipped, nowMillis);
    long waited = nowMillis - waiting.waitingSinceMillis();
    if (waited < maxWaitMillis) {
      return new Decision(Verdict.WAIT, waiting);
    }
    if (!skipsMissingNumbersAfterWait) {
      return new Decision(Verdict.MISSING, waiting);
    }
    // A lower number that does not wait in this member waits in another member, or was
    // dead-lettered meanwhile.
    boolean noneElsewhere =
        waiting.lowestWaitingNumber() == sequence || waited >= 2 * maxWaitMillis;
    boolean passes = state.highestWaitingNumber() == 0 || (isLowestWaiting && noneElsewhere);
    return passes
        ? new Decision(Verdict.APPLY_PAST_HOLE, applied)
        : new Decision(Verdict.WAIT, waiting);
  }

  private Verdict verdictForAlreadyPassedNumber(
      VersionGuardKeyState state, long sequence, long epoch) {
    if (state.skippedNumbers().contains(sequence)) {
      return Verdict.LATE;
    }
    return epochMode == EpochMode.CONTINUED && epoch > state.epoch()
        ? Verdict.NUMBERS_WENT_BACK
        : Verdict.NUMBER_USED;
  }

  /**
   * Whether a key may continue at this number without waiting for the missing earlier numbers,
   * because its sequence starts or restarts here.
   */
  private boolean canStartSequenceAt(
      VersionGuardKeyState state, KeyNumber number, NumberRanges unappliedNumbers) {
    long sequence = number.sequence();
    if (!maySkipAheadTo(state, number)
        || unappliedNumbers.containsAnyBetween(state.lastNumber(), sequence)) {
      return false;
    }
    return restartsProducerNumbering(number)
        || state.highestWaitingNumber() == 0
        || (unappliedNumbers.contains(sequence) && sequence < state.lowestWaitingNumber());
  }

  /** Whether a number may be applied although it does not follow the last one. */
  boolean maySkipAheadTo(VersionGuardKeyState state, KeyNumber number) {
    return number.sequence() > state.lastNumber() + 1
        && (restartsProducerNumbering(number)
            || (acceptsAnyFirstNumber && state.lastNumber() == 0));
  }

  /** Whether some later number of a key in this state {@linkplain #maySkipAheadTo may jump}. */
  boolean allowsSkippingAhead(VersionGuardKeyState state) {
    return epochMode == EpochMode.SEPARATE_COUNTERS
        || (acceptsAnyFirstNumber && state.lastNumber() == 0);
  }

  /**
   * Whether the producer has begun to number this key anew. A producer that counts in memory marks
   * a key as new also after it has forgotten the key.
   */
  private boolean restartsProducerNumbering(KeyNumber number) {
    return number.first() && epochMode == EpochMode.SEPARATE_COUNTERS;
  }

  /** Whether a later producer may send messages of an earlier one again. */
  boolean allowsResendsByLaterProducer() {
    return epochMode == EpochMode.CONTINUED_WITH_RESENDS;
  }

  /**
   * Returns the primary key of the row that tracks the sequence of one message key of one source,
   * for a group.
   */
  public byte[] rowKey(KeyOfSource sourceKey, String group) {
    return epochMode == EpochMode.SEPARATE_COUNTERS
        ? RowKey.of(
            sourceKey.topic(), group, sourceKey.source(), sourceKey.epoch(), sourceKey.key())
        : RowKey.of(sourceKey.topic(), group, sourceKey.source(), sourceKey.key());
  }
}
