// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.ChainState;
import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.gap.Gap.State;
import io.bowline.message.LaneNumber;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.Received;
import io.bowline.message.engine.AppendOrigin;
import io.bowline.message.engine.NumberRangeSet;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The state of one chain: which numbers arrived, are missing and, if that is tracked, were
 * finished. Times are milliseconds since 1970. Pure.
 *
 * <p>The first contact is provisional: it may be a late copy of an old message, or a message that
 * was delivered before, and other members may have processed the following ones.
 */
final class ChainSequenceTracker {
  final int lane;
  final String source;
  final long epoch;

  /**
   * The salt for the hashes of this chain's keys. Each object has its own, so it never finds
   * entries that an earlier object of the same chain has left.
   */
  final long keyHashSalt;

  /** The time of the last arrival. */
  long lastArrivalMillis;

  /** Whether another chain has replaced this one. */
  boolean supersededByNewerEpoch;

  boolean hasUnsavedChanges;

  /** Whether this chain is in the detector's list of chains to save. */
  boolean queuedForSave;

  private final MissingRangeListener observer;
  private ResolvedSequenceSet noLongerExpectedNumbers = new ResolvedSequenceSet();
  private long nextExpectedNumber;
  private long knownStoredUpTo;
  private long duplicateCount;

  /** Finds the number from which the chain is checked; null once checking has begun. */
  private @Nullable GapBaselineFinder baselineSearch = new GapBaselineFinder();

  private MissingRangeList missingRanges = new MissingRangeList();

  /** Receives the changes of a chain. */
  interface MissingRangeListener {
    void onRangeReported(ChainSequenceTracker chain, MissingRange range, State state);

    /** A further key is now known to have lost messages in this missing range. */
    void onKeyAdded(ChainSequenceTracker chain, MissingRange range);

    /** Checking begins, and so many numbers between the first arrivals have not arrived. */
    void onUncheckedNumbers(ChainSequenceTracker chain, long first, long last, long absentCount);

    /** Missing numbers are no longer tracked, since the chain has too many ranges of them. */
    void onRangeDropped(ChainSequenceTracker chain, MissingRange range);

    /** There are new missing numbers. */
    void onSuspectedGapAdded(ChainSequenceTracker chain);

    /** Missing numbers that were not reported have arrived, or ranges were joined. */
    void onSuspectedGapClosed(ChainSequenceTracker chain);
  }

  /**
   * Creates a chain of which nothing has arrived.
   *
   * @param keyHashSalt different for each object
   */
  ChainSequenceTracker(
      int lane, String source, long epoch, long keyHashSalt, MissingRangeListener observer) {
    this.lane = lane;
    this.source = source;
    this.epoch = epoch;
    this.keyHashSalt = keyHashSalt;
    this.observer = observer;
  }

  /**
   * Checks the chain for gaps from now on, without searching for a reliable first number, because
   * all earlier messages were saved.
   */
  void skipBaselineSearch() {
    baselineSearch = null;
  }

  private boolean lacksBaseline() {
    return baselineSearch != null || noLongerExpectedNumbers.firstTrackedNumber() == 0;
  }

  /** Whether it matters from which number on the group is owed this chain. */
  boolean hasUncheckedNumbers() {
    return lacksBaseline() || noLongerExpectedNumbers.firstTrackedNumber() > 1;
  }

  /**
   * Saves which numbers a relay's message skips before the baseline, since a watermark may show
   * later that they were owed. Call it before {@link #onMessageArrived}.
   */
  void rememberSkippedNumbers(Received message, LaneNumber number) {
    if (!lacksBaseline() || noLongerExpectedNumbers.completedNumbers() == null) {
      return;
    }
    long from = Math.max(1, nextExpectedNumber);
    long to = firstExpectedNumber(number) - 1;
    if (from <= to && AppendOrigin.of(message).isPresent()) {
      noLongerExpectedNumbers.markNotExpected(new Range(from, to));
    }
  }

  /**
   * Handles the proof that these confirmed numbers cannot arrive any more. They are only the
   * highest ones, so if none of them has arrived, the loss begins behind the last arrival.
   *
   * @param firstOwed from this number on, the state shows every arrival, also before the baseline
   */
  void onReadBeyond(List<Range> confirmed, long firstOwed, long nowMillis) {
    long highest = confirmed.getLast().to();
    if (lacksBaseline()) {
      if (firstOwed > highest) {
        return;
      }
      baselineSearch = null;
      nextExpectedNumber = Math.max(nextExpectedNumber, firstOwed);
      noLongerExpectedNumbers.restartAt(nextExpectedNumber);
    }
    long lowest = Math.min(nextExpectedNumber, confirmed.getFirst().from());
    for (Range skipped : noLongerExpectedNumbers.expectSkippedNumbersFrom(firstOwed)) {
      addSuspectedRange(skipped.from(), skipped.to(), nowMillis);
      lowest = Math.min(lowest, skipped.from());
    }
    if (highest >= nextExpectedNumber) {
      addSuspectedRange(nextExpectedNumber, highest, nowMillis);
      nextExpectedNumber = highest + 1;
    }
    missingRanges.recordKnownStored(lowest, confirmed.getFirst().to(), nowMillis);
    confirmed.forEach(
        range -> missingRanges.recordKnownStored(range.from(), range.to(), nowMillis));
    hasUnsavedChanges |= hasMissingNumbers();
  }

  /**
   * Records the sequence number of an arriving message, and returns how it compares with the
   * expected one.
   */
  SequenceCheckResult onMessageArrived(LaneNumber number, boolean redelivered, long nowMillis) {
    lastArrivalMillis = nowMillis;
    long sequence = number.sequence();
    SequenceCheckResult sight;
    if (noLongerExpectedNumbers.firstTrackedNumber() == 0) {
      sight = onFirstArrival(number, nowMillis);
    } else if (sequence < nextExpectedNumber) {
      sight = onLateOrDuplicateArrival(sequence);
    } else if (sequence == nextExpectedNumber) {
      nextExpectedNumber = sequence + 1;
      sight = SequenceCheckResult.IN_ORDER;
    } else {
      sight = onHigherNumberThanExpected(sequence, nowMillis);
    }
    if (baselineSearch != null) {
      noLongerExpectedNumbers.restartAt(nextExpectedNumber);
      if (baselineSearch.recordAndCheckBaseline(number, redelivered)) {
        beginChecking(baselineSearch);
      }
    }
    applyVoidedAndConfirmed(number, nowMillis);
    return supersededByNewerEpoch
            && (sight == SequenceCheckResult.IN_ORDER || sight == SequenceCheckResult.AHEAD)
        ? SequenceCheckResult.ZOMBIE
        : sight;
  }

  /**
   * Handles the first message that arrives of this chain. If the gap store covers all that the
   * group has read, and the message names the chain's first number, all numbers from that one on
   * are expected.
   */
  private SequenceCheckResult onFirstArrival(LaneNumber number, long nowMillis) {
    long first = firstExpectedNumber(number);
    noLongerExpectedNumbers.restartAt(first);
    nextExpectedNumber = first;
    if (number.sequence() > first) {
      return onHigherNumberThanExpected(number.sequence(), nowMillis);
    }
    nextExpectedNumber++;
    return SequenceCheckResult.BASELINE;
  }

  private void beginChecking(GapBaselineFinder start) {
    baselineSearch = null;
    long absent = start.countAbsentBelow(nextExpectedNumber);
    if (absent > 0) {
      observer.onUncheckedNumbers(this, start.firstArrivedNumber(), nextExpectedNumber - 1, absent);
    }
  }

  /** The first expected number of a new chain. */
  private long firstExpectedNumber(LaneNumber number) {
    return baselineSearch == null && number.opens() > 0 ? number.opens() : number.sequence();
  }

  private SequenceCheckResult onHigherNumberThanExpected(long sequence, long nowMillis) {
    boolean unsure = baselineSearch != null;
    if (!unsure) {
      addSuspectedRange(nextExpectedNumber, sequence - 1, nowMillis);
    }
    nextExpectedNumber = sequence + 1;
    return unsure ? SequenceCheckResult.BASELINE : SequenceCheckResult.AHEAD;
  }

  private void addSuspectedRange(long from, long to, long nowMillis) {
    missingRanges.add(MissingRange.suspectedRange(from, to, nowMillis));
    observer.onSuspectedGapAdded(this);
  }

  /**
   * Handles a watermark: it confirms earlier numbers like the next message would, but has none
   * itself.
   */
  void onWatermarkArrived(LaneNumber watermark, boolean redelivered, long nowMillis) {
    lastArrivalMillis = nowMillis;
    if (noLongerExpectedNumbers.firstTrackedNumber() == 0) {
      nextExpectedNumber = firstExpectedNumber(watermark);
      noLongerExpectedNumbers.restartAt(nextExpectedNumber);
    }
    if (baselineSearch != null) {
      nextExpectedNumber = Math.max(nextExpectedNumber, watermark.sequence());
      noLongerExpectedNumbers.restartAt(nextExpectedNumber);
      if (baselineSearch.isReliableBaseline(watermark, redelivered)) {
        beginChecking(baselineSearch);
      }
    } else if (watermark.sequence() > nextExpectedNumber) { // also if they are not confirmed
      addSuspectedRange(nextExpectedNumber, watermark.sequence() - 1, nowMillis);
      nextExpectedNumber = watermark.sequence();
    }
    applyVoidedAndConfirmed(watermark, nowMillis);
    // Unlike a message, a watermark is acknowledged at once, so what it says has to be saved
    // now.
    hasUnsavedChanges |=
        hasMissingNumbers() || !watermark.voided().isEmpty() || watermark.opens() > 0;
  }

  private void applyVoidedAndConfirmed(LaneNumber number, long nowMillis) {
    if (number.opens() > 1 || !number.voided().isEmpty()) {
      closeVoidedRanges(number);
    }
    knownStoredUpTo = Math.max(knownStoredUpTo, number.promised());
    missingRanges.recordKnownStoredUpTo(knownStoredUpTo, nowMillis);
  }

  private SequenceCheckResult onLateOrDuplicateArrival(long sequence) {
    boolean late =
        missingRanges.removeNumbers(sequence, sequence, closedRangeReporter(State.FILLED));
    hasUnsavedChanges |= late;
    if (late || noLongerExpectedNumbers.acceptIfVoidedOrDismissed(sequence)) {
      noLongerExpectedNumbers.forgetSkippedNumbers(sequence, sequence);
      return SequenceCheckResult.LATE;
    }
    if (sequence < noLongerExpectedNumbers.firstTrackedNumber()) {
      return SequenceCheckResult.BEFORE_BASELINE;
    }
    duplicateCount++;
    return SequenceCheckResult.DUPLICATE;
  }

  private void closeVoidedRanges(LaneNumber number) {
    for (Range range : number.voided()) {
      noLongerExpectedNumbers.forgetSkippedNumbers(range.from(), range.to());
      closeMissingRange(range.from(), range.to(), State.VOIDED);
    }
    if (number.opens() > 1) {
      noLongerExpectedNumbers.forgetSkippedNumbers(1, number.opens() - 1);
      closeMissingRange(1, number.opens() - 1, State.VOIDED);
    }
  }

  /** Removes numbers that are not expected any more; returns whether any was missing. */
  boolean closeMissingRange(long from, long to, State state) {
    boolean any =
        missingRanges.removeNumbers(
            from,
            to,
            range -> {
              noLongerExpectedNumbers.markNotExpected(new Range(range.from(), range.to()));
              closedRangeReporter(state).accept(range);
            });
    hasUnsavedChanges |= any;
    return any;
  }

  /** Adds a key with missing numbers between these two numbers of the lane. */
  void addKeyToMissingRanges(long after, long before, KeyNumbers key) {
    missingRanges.addKeyBetween(
        after,
        before,
        key,
        range -> {
          // The key is saved with the gap now. The message that revealed it may stay
          // unfinished, and cannot reveal it again after a restart.
          hasUnsavedChanges = true;
          observer.onKeyAdded(this, range);
        });
  }

  private Consumer<MissingRange> closedRangeReporter(State state) {
    return range -> {
      if (range.reported()) {
        observer.onRangeReported(this, range, state);
      } else {
        observer.onSuspectedGapClosed(this);
      }
    };
  }

  /**
   * Reports confirmed numbers that are overdue; returns whether unreported ones remain.
   *
   * @param skipsCopies whether a gap may include finished messages, since an inbox skips their
   *     copies. Otherwise the lowest gaps beyond the limit are dropped
   */
  boolean reportOverdue(long confirmedByMillis, boolean skipsCopies) {
    missingRanges.reportOverdue(
        confirmedByMillis,
        range -> {
          hasUnsavedChanges = true;
          observer.onRangeReported(this, range, State.GAP);
        });
    if (skipsCopies && missingRanges.joinExcessRanges()) {
      hasUnsavedChanges = true;
      observer.onSuspectedGapClosed(this);
    }
    for (MissingRange range : missingRanges.takeExcessRanges()) {
      noLongerExpectedNumbers.forgetNumbersBelow(range.to() + 1);
      observer.onRangeDropped(this, range);
    }
    return missingRanges.hasSuspectedRanges();
  }

  boolean hasMissingNumbers() {
    return !missingRanges.isEmpty();
  }

  /**
   * Whether the chain has changes to save, or messages that will change it when they are finished.
   */
  boolean isInUse() {
    if (queuedForSave || noLongerExpectedNumbers.completedNumbers() == null) {
      return queuedForSave;
    }
    NumberRangeSet unfinished = noLongerExpectedNumbers.outstandingBelow(nextExpectedNumber);
    missingRanges.all().forEach(range -> unfinished.remove(range.from(), range.to()));
    return !unfinished.isEmpty();
  }

  List<MissingRange> missingRanges() {
    return missingRanges.all();
  }

  /** Tracks finished numbers from now on. */
  void startTrackingCompleted() {
    noLongerExpectedNumbers.startTrackingCompleted();
  }

  /** Records that a message was processed, or set aside with its dead letter confirmed. */
  void markCompleted(long number, boolean deadLetteredOrShed) {
    hasUnsavedChanges |= noLongerExpectedNumbers.completedNumbers() != null;
    noLongerExpectedNumbers.markCompleted(number, deadLetteredOrShed);
  }

  /** Whether this number is known to be finished. */
  boolean isCompleted(long number) {
    return noLongerExpectedNumbers.isCompleted(number);
  }

  /** The state to save; null if finished numbers are not tracked. */
  @Nullable ChainState stateToSave() {
    CompletedSequenceSet kept = noLongerExpectedNumbers.completedNumbers();
    return kept == null ? null : ChainStateConverter.toChainState(this, kept);
  }

  /** The number of repeated arrivals. */
  long duplicateCount() {
    return duplicateCount;
  }

  ChainState.Extent toExtent(long watermark) {
    return new ChainState.Extent(
        noLongerExpectedNumbers.firstTrackedNumber(), watermark, baselineSearch == null);
  }

  List<Range> voidedOrDismissedRanges() {
    return noLongerExpectedNumbers.voidedOrDismissedRanges();
  }

  /**
   * Restores a saved state. Unfinished numbers may arrive again, and are not reported before a
   * later message confirms them anew.
   *
   * @param continuesGracePeriod whether the grace period of missing numbers continues; otherwise it
   *     starts again
   */
  void restore(ChainState saved, long nowMillis, boolean continuesGracePeriod) {
    noLongerExpectedNumbers = new ResolvedSequenceSet(saved);
    ChainStateConverter restored =
        new ChainStateConverter(
            saved, Objects.requireNonNull(noLongerExpectedNumbers.completedNumbers()));
    duplicateCount = saved.counts().duplicates();
    baselineSearch = saved.extent().firm() ? null : baselineSearch;
    nextExpectedNumber = Math.min(restored.highestKnownNumber(), Long.MAX_VALUE - 1) + 1;
    missingRanges = restored.restoreMissingRanges(nowMillis, continuesGracePeriod);
    if (hasMissingNumbers()) {
      observer.onSuspectedGapAdded(this);
    }
  }
}
