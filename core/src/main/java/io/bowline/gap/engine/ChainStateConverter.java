// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.ChainState;
import io.bowline.gap.ChainState.Absent;
import io.bowline.gap.ChainState.Counts;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.engine.NumberRangeSet;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Converts the state of a chain to its saved form and back. Pure. */
final class ChainStateConverter {
  private final ChainState savedState;
  private final CompletedSequenceSet completedNumbers;

  ChainStateConverter(ChainState savedState, CompletedSequenceSet completedNumbers) {
    this.savedState = savedState;
    this.completedNumbers = completedNumbers;
  }

  static ChainState toChainState(ChainSequenceTracker chain, CompletedSequenceSet completed) {
    List<Long> window = new ArrayList<>();
    for (long word : completed.windowWords()) {
      window.add(word);
    }
    List<Absent> missing = new ArrayList<>();
    for (MissingRange range : chain.missingRanges()) {
      boolean promised = range.isKnownStored();
      missing.add(
          new Absent(
              range.from(),
              range.to(),
              range.sinceMillis(),
              promised,
              range.reported(),
              range.keys()));
    }
    return new ChainState(
        chain.source,
        chain.epoch,
        chain.toExtent(completed.watermark()),
        window,
        completed.uncompletedBelowWatermark().ranges(),
        chain.voidedOrDismissedRanges(),
        missing,
        new Counts(completed.deadLetteredOrShedNumbers().ranges(), chain.duplicateCount()));
  }

  /** The highest known number. */
  long highestKnownNumber() {
    long highest = completedNumbers.highestCompleted();
    for (Absent range : savedState.missing()) {
      highest = Math.max(highest, range.to());
    }
    for (Range range : savedState.explained()) {
      highest = Math.max(highest, range.to());
    }
    return highest;
  }

  /**
   * The missing numbers, and those that had arrived but were not finished, which may arrive again.
   */
  MissingRangeList restoreMissingRanges(long nowMillis, boolean continuesGracePeriod) {
    List<MissingRange> all = new ArrayList<>();
    NumberRangeSet lacking = missingNumbers();
    for (Absent range : savedState.missing()) {
      lacking.remove(range.from(), range.to());
      long promised = continuesGracePeriod ? range.since() : nowMillis;
      long promisedAt = range.promised() ? promised : MissingRange.NOT_KNOWN_STORED;
      all.add(
          new MissingRange(
              range.from(), range.to(), range.since(), promisedAt, range.told(), range.keys()));
    }
    for (Range range : lacking.ranges()) {
      all.add(MissingRange.suspectedRange(range.from(), range.to(), nowMillis));
    }
    all.sort(Comparator.comparingLong(MissingRange::from));
    MissingRangeList ranges = new MissingRangeList();
    all.forEach(ranges::add);
    return ranges;
  }

  private NumberRangeSet missingNumbers() {
    NumberRangeSet lacking = new NumberRangeSet();
    savedState.holes().forEach(hole -> lacking.add(hole.from(), hole.to()));
    long watermark = savedState.extent().watermark();
    long highest = highestKnownNumber();
    // Counted from the watermark: a state that 1.0.0 saved can reach the largest long.
    long above = highest - watermark;
    for (int i = 1; i <= Math.min(CompletedSequenceSet.WINDOW_BITS, above); i++) {
      if (!completedNumbers.isBitSet(watermark + i)) {
        lacking.add(watermark + i, watermark + i);
      }
    }
    if (above > CompletedSequenceSet.WINDOW_BITS) {
      lacking.add(watermark + CompletedSequenceSet.WINDOW_BITS + 1, highest);
    }
    savedState.explained().forEach(range -> lacking.remove(range.from(), range.to()));
    return lacking;
  }
}
