// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.ChainState;
import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.gap.Gap.State;
import io.bowline.message.LaneNumber;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.engine.NumberSet;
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
final class LaneTrack {
  final int lane;
  final String source;
  final long epoch;

  /** Identifies this object, also among earlier ones for the same numbers. */
  final long keyHashSalt;

  /** The time of the last arrival. */
  long lastArrivalMillis;

  /** Whether another chain has replaced this one. */
  boolean superseded;

  boolean hasUnsavedChanges;

  /** Whether this chain is in the detector's list of chains to save. */
  boolean queuedForSave;

  private final Observer observer;
  private Done doneNumbers = new Done();
  private long nextExpectedNumber;
  private long confirmedUpTo;
  private long duplicateCount;

  /** Finds the number from which the chain is checked; null once checking has begun. */
  private @Nullable ChainStart provisionalStart = new ChainStart();

  private MissingRanges missingRanges = new MissingRanges();

  /** Receives the changes of a chain. */
  interface Observer {
    void onRangeReported(LaneTrack chain, Missing range, State state);

    /** A key was added to a range. */
    void onKeyAdded(LaneTrack chain, Missing range);

    /** Checking begins, and so many numbers between the first arrivals have not arrived. */
    void onUncheckedNumbers(LaneTrack chain, long first, long last, long absent);

    /** Missing numbers are no longer tracked, since the chain has too many ranges of them. */
    void onRangeDropped(LaneTrack chain, Missing range);

    /** There are new missing numbers. */
    void onSuspectsAdded(LaneTrack chain);

    /** Missing numbers that were not reported have arrived. */
    void onSuspectsRemoved(LaneTrack chain);
  }

  /**
   * Creates a chain of which nothing has arrived.
   *
   * @param keyHashSalt different for each object
   */
  LaneTrack(int lane, String source, long epoch, long keyHashSalt, Observer observer) {
    this.lane = lane;
    this.source = source;
    this.epoch = epoch;
    this.keyHashSalt = keyHashSalt;
    this.observer = observer;
  }

  /** Ends the provisional phase: all earlier messages were saved. */
  void endProvisionalPhase() {
    provisionalStart = null;
  }

  /** Handles the number of a message that has arrived, and returns what it shows. */
  ArrivalKind onMessageArrived(LaneNumber number, boolean redelivered, long now) {
    lastArrivalMillis = now;
    long sequence = number.sequence();
    ArrivalKind sight;
    if (doneNumbers.firstTrackedNumber() == 0) {
      sight = onFirstArrival(number, now);
    } else if (sequence < nextExpectedNumber) {
      sight = onLateOrDuplicateArrival(sequence);
    } else if (sequence == nextExpectedNumber) {
      nextExpectedNumber = sequence + 1;
      sight = ArrivalKind.IN_ORDER;
    } else {
      sight = onArrivalAhead(sequence, now);
    }
    if (provisionalStart != null) {
      doneNumbers.restartAt(nextExpectedNumber);
      if (provisionalStart.recordAndCheckBaseline(number, redelivered)) {
        beginChecking(provisionalStart);
      }
    }
    applyVoidedAndConfirmed(number, now);
    return superseded && (sight == ArrivalKind.IN_ORDER || sight == ArrivalKind.AHEAD)
        ? ArrivalKind.ZOMBIE
        : sight;
  }

  /**
   * Handles the first contact. If all earlier messages were saved, a chain with a known beginning
   * is expected from there.
   */
  private ArrivalKind onFirstArrival(LaneNumber number, long now) {
    long first = firstExpectedNumber(number);
    doneNumbers.restartAt(first);
    nextExpectedNumber = first;
    if (number.sequence() > first) {
      return onArrivalAhead(number.sequence(), now);
    }
    nextExpectedNumber++;
    return ArrivalKind.BASELINE;
  }

  private void beginChecking(ChainStart start) {
    provisionalStart = null;
    long absent = start.countAbsentBelow(nextExpectedNumber);
    if (absent > 0) {
      observer.onUncheckedNumbers(this, start.firstNumber(), nextExpectedNumber - 1, absent);
    }
  }

  /** The first expected number of a new chain. */
  private long firstExpectedNumber(LaneNumber number) {
    return provisionalStart == null && number.opens() > 0 ? number.opens() : number.sequence();
  }

  private ArrivalKind onArrivalAhead(long sequence, long now) {
    boolean unsure = provisionalStart != null;
    if (!unsure) {
      addSuspectedRange(nextExpectedNumber, sequence - 1, now);
    }
    nextExpectedNumber = sequence + 1;
    return unsure ? ArrivalKind.BASELINE : ArrivalKind.AHEAD;
  }

  private void addSuspectedRange(long from, long to, long now) {
    missingRanges.add(Missing.suspectedRange(from, to, now));
    observer.onSuspectsAdded(this);
  }

  /**
   * Handles a watermark: it confirms earlier numbers like the next message would, but has none
   * itself.
   */
  void onWatermarkArrived(LaneNumber mark, boolean redelivered, long now) {
    lastArrivalMillis = now;
    if (doneNumbers.firstTrackedNumber() == 0) {
      nextExpectedNumber = firstExpectedNumber(mark);
      doneNumbers.restartAt(nextExpectedNumber);
    }
    if (provisionalStart != null) {
      nextExpectedNumber = Math.max(nextExpectedNumber, mark.sequence());
      doneNumbers.restartAt(nextExpectedNumber);
      if (provisionalStart.isReliableBaseline(mark, redelivered)) {
        beginChecking(provisionalStart);
      }
    } else if (mark.sequence()
        > nextExpectedNumber) { // what it voids is reported once, confirmed or not
      addSuspectedRange(nextExpectedNumber, mark.sequence() - 1, now);
      nextExpectedNumber = mark.sequence();
    }
    applyVoidedAndConfirmed(mark, now);
    // Unlike a message, a watermark is acknowledged at once, so what it says has to be saved
    // now.
    hasUnsavedChanges |= hasMissingNumbers() || !mark.voided().isEmpty() || mark.opens() > 0;
  }

  private void applyVoidedAndConfirmed(LaneNumber number, long now) {
    if (number.opens() > 1 || !number.voided().isEmpty()) {
      closeVoidedRanges(number);
    }
    confirmedUpTo = Math.max(confirmedUpTo, number.promised());
    missingRanges.confirmUpTo(confirmedUpTo, now);
  }

  private ArrivalKind onLateOrDuplicateArrival(long sequence) {
    boolean late =
        missingRanges.removeNumbers(sequence, sequence, closedRangeReporter(State.FILLED));
    hasUnsavedChanges |= late;
    if (late || doneNumbers.arriveIfExplained(sequence)) {
      return ArrivalKind.LATE;
    }
    if (sequence < doneNumbers.firstTrackedNumber()) {
      return ArrivalKind.BEFORE_BASELINE;
    }
    duplicateCount++;
    return ArrivalKind.DUPLICATE;
  }

  private void closeVoidedRanges(LaneNumber number) {
    for (Range range : number.voided()) {
      closeMissingRange(range.from(), range.to(), State.VOIDED);
    }
    if (number.opens() > 1) {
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
              doneNumbers.markNotExpected(new Range(range.from(), range.to()));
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
          // The message may stay unfinished, and cannot name the key again after a restart.
          hasUnsavedChanges = true;
          observer.onKeyAdded(this, range);
        });
  }

  private Consumer<Missing> closedRangeReporter(State state) {
    return range -> {
      if (range.reported()) {
        observer.onRangeReported(this, range, state);
      } else {
        observer.onSuspectsRemoved(this);
      }
    };
  }

  /** Reports confirmed numbers that are overdue; returns whether unreported ones remain. */
  boolean reportOverdue(long promisedBy) {
    missingRanges.reportOverdue(
        promisedBy,
        range -> {
          hasUnsavedChanges = true;
          observer.onRangeReported(this, range, State.GAP);
        });
    for (Missing range : missingRanges.takeExcessRanges()) {
      doneNumbers.forgetNumbersBelow(range.to() + 1);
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
    if (queuedForSave || doneNumbers.completedNumbers() == null) {
      return queuedForSave;
    }
    NumberSet unfinished = doneNumbers.outstandingBelow(nextExpectedNumber);
    missingRanges.all().forEach(range -> unfinished.remove(range.from(), range.to()));
    return !unfinished.isEmpty();
  }

  List<Missing> missingRanges() {
    return missingRanges.all();
  }

  /** Tracks finished numbers from now on. */
  void startTrackingCompleted() {
    doneNumbers.startTrackingCompleted();
  }

  /** Records that a message was processed, or set aside with its dead letter confirmed. */
  void markCompleted(long number, boolean setAside) {
    hasUnsavedChanges |= doneNumbers.completedNumbers() != null;
    doneNumbers.markCompleted(number, setAside);
  }

  /** Whether this number is known to be finished. */
  boolean isCompleted(long number) {
    return doneNumbers.isCompleted(number);
  }

  /** The state to save; null if finished numbers are not tracked. */
  @Nullable ChainState stateToSave() {
    Completed kept = doneNumbers.completedNumbers();
    return kept == null ? null : ChainSnapshots.toChainState(this, kept);
  }

  /** The number of repeated arrivals. */
  long duplicateCount() {
    return duplicateCount;
  }

  ChainState.Extent toExtent(long watermark) {
    return new ChainState.Extent(
        doneNumbers.firstTrackedNumber(), watermark, provisionalStart == null);
  }

  List<Range> explainedRanges() {
    return doneNumbers.explainedRanges();
  }

  /**
   * Restores a saved state. Unfinished numbers may arrive again, and are not reported before a
   * later message confirms them anew.
   *
   * @param inTurn whether the grace period of missing numbers continues; otherwise it starts again
   */
  void restore(ChainState saved, long now, boolean inTurn) {
    doneNumbers = new Done(saved);
    ChainSnapshots restored =
        new ChainSnapshots(saved, Objects.requireNonNull(doneNumbers.completedNumbers()));
    duplicateCount = saved.counts().duplicates();
    provisionalStart = saved.extent().firm() ? null : provisionalStart;
    nextExpectedNumber = Math.min(restored.highestKnownNumber(), Long.MAX_VALUE - 1) + 1;
    missingRanges = restored.restoreMissingRanges(now, inTurn);
    if (hasMissingNumbers()) {
      observer.onSuspectsAdded(this);
    }
  }
}
