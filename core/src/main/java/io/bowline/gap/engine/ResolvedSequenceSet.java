// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.ChainState;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.engine.NumberRangeSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The sequence numbers of a chain that are no longer expected: the completed ones, if they are
 * tracked, and the explained ones, which were voided or dismissed. They are separate sets, since an
 * explained number that arrives is not a duplicate. Pure.
 */
final class ResolvedSequenceSet {
  /**
   * The most ranges that are kept of each kind of sequence numbers: voided or dismissed ones,
   * unfinished ones, and dead-lettered or shed ones.
   */
  static final int MAX_RANGES = 1_024;

  private static final NumberRangeSet NO_NUMBERS = new NumberRangeSet(); // never written to

  private long firstTrackedNumber;
  private @Nullable NumberRangeSet voidedOrDismissedNumbers;
  private @Nullable CompletedSequenceSet completedNumbers;

  /** Creates an empty state, without tracking completed numbers. */
  ResolvedSequenceSet() {}

  /** Restores a saved state. */
  ResolvedSequenceSet(ChainState saved) {
    firstTrackedNumber = saved.extent().base();
    completedNumbers = new CompletedSequenceSet(saved);
    saved.explained().forEach(this::markNotExpected);
  }

  /**
   * The lowest sequence number of which anything is known; 0 until the chain's first message or
   * watermark arrives.
   */
  long firstTrackedNumber() {
    return firstTrackedNumber;
  }

  /** Restarts the tracking at this sequence number, and forgets which numbers were completed. */
  void restartAt(long number) {
    firstTrackedNumber = number;
    completedNumbers = completedNumbers == null ? null : new CompletedSequenceSet(number - 1);
  }

  /** Removes numbers below this one. */
  void forgetNumbersBelow(long number) {
    firstTrackedNumber = Math.max(firstTrackedNumber, number);
  }

  /** Tracks completed numbers from now on. */
  void startTrackingCompleted() {
    completedNumbers = new CompletedSequenceSet(Math.max(0, firstTrackedNumber - 1));
  }

  /** The completed numbers; null if they are not tracked. */
  @Nullable CompletedSequenceSet completedNumbers() {
    return completedNumbers;
  }

  /** Adds the sequence number of a finished message, which was processed, dead-lettered or shed. */
  void markCompleted(long number, boolean deadLetteredOrShed) {
    CompletedSequenceSet kept = completedNumbers;
    if (kept == null || number < firstTrackedNumber) {
      return;
    }
    if (voidedOrDismissedNumbers != null) {
      voidedOrDismissedNumbers.remove(number, number);
    }
    if (deadLetteredOrShed) {
      kept.addDeadLetteredOrShed(number);
    }
    kept.add(number, voidedOrDismissedOrEmpty());
    while (kept.uncompletedBelowWatermark().rangeCount() > MAX_RANGES) {
      firstTrackedNumber = kept.uncompletedBelowWatermark().removeFirstRange() + 1;
    }
  }

  /** Whether this number is known to be completed. */
  boolean isCompleted(long number) {
    return completedNumbers != null
        && number >= firstTrackedNumber
        && completedNumbers.contains(number, voidedOrDismissedOrEmpty());
  }

  /** The tracked sequence numbers below this one that are not completed, voided or dismissed. */
  NumberRangeSet outstandingBelow(long end) {
    return completedNumbers == null
        ? new NumberRangeSet()
        : completedNumbers
            .uncompletedBetween(firstTrackedNumber, end - 1)
            .without(voidedOrDismissedOrEmpty());
  }

  private NumberRangeSet voidedOrDismissedOrEmpty() {
    return voidedOrDismissedNumbers == null ? NO_NUMBERS : voidedOrDismissedNumbers;
  }

  /** Adds numbers that have not arrived and are not expected any more. */
  void markNotExpected(Range range) {
    NumberRangeSet spans =
        voidedOrDismissedNumbers == null ? new NumberRangeSet() : voidedOrDismissedNumbers;
    voidedOrDismissedNumbers = spans;
    spans.add(range.from(), range.to());
    if (spans.rangeCount() > MAX_RANGES) {
      forgetNumbersBelow(spans.removeFirstRange() + 1);
    }
    if (completedNumbers != null) {
      completedNumbers.advanceWatermark(spans);
    }
  }

  /**
   * Records the arrival of a sequence number, and returns whether it had been voided or dismissed.
   */
  boolean acceptIfVoidedOrDismissed(long number) {
    boolean known = voidedOrDismissedNumbers != null && voidedOrDismissedNumbers.contains(number);
    if (known && completedNumbers == null) { // else markCompleted removes it
      voidedOrDismissedOrEmpty().remove(number, number);
    }
    return known;
  }

  /** Explained numbers below the first tracked one were skipped before the chain's baseline. */
  void forgetSkippedNumbers(long from, long to) {
    if (voidedOrDismissedNumbers != null && from < firstTrackedNumber) {
      voidedOrDismissedNumbers.remove(from, Math.min(to, firstTrackedNumber - 1));
    }
  }

  /** Tracks the skipped numbers from this one on as not completed, and returns them. */
  List<Range> expectSkippedNumbersFrom(long first) {
    List<Range> skipped =
        voidedOrDismissedOrEmpty()
            .intersect(NumberRangeSet.between(first, firstTrackedNumber - 1))
            .ranges();
    if (completedNumbers != null && !skipped.isEmpty()) {
      forgetSkippedNumbers(first, firstTrackedNumber);
      firstTrackedNumber = skipped.getFirst().from();
      for (Range range : skipped) {
        completedNumbers.uncompletedBelowWatermark().add(range.from(), range.to());
      }
    }
    return skipped;
  }

  List<Range> voidedOrDismissedRanges() {
    return voidedOrDismissedOrEmpty().ranges();
  }
}
