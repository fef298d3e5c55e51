// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.ChainState;
import io.bowline.gap.ChainState.Absent;
import io.bowline.gap.ChainState.Counts;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.engine.NumberSet;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Converts the state of a chain to its saved form and back. Pure. */
final class ChainSnapshots {
  private final ChainState savedState;
  private final Completed completedNumbers;

  ChainSnapshots(ChainState savedState, Completed completedNumbers) {
    this.savedState = savedState;
    this.completedNumbers = completedNumbers;
  }

  static ChainState toChainState(LaneTrack chain, Completed completed) {
    List<Long> window = new ArrayList<>();
    for (long word : completed.windowWords()) {
      window.add(word);
    }
    List<Absent> missing = new ArrayList<>();
    for (Missing range : chain.missingRanges()) {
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
  MissingRanges restoreMissingRanges(long nowMillis, boolean continuesGracePeriod) {
    List<Missing> all = new ArrayList<>();
    NumberSet lacking = missingNumbers();
    for (Absent range : savedState.missing()) {
      lacking.remove(range.from(), range.to());
      long promised = continuesGracePeriod ? range.since() : nowMillis;
      long promisedAt = range.promised() ? promised : Missing.NOT_KNOWN_STORED;
      all.add(
          new Missing(
              range.from(), range.to(), range.since(), promisedAt, range.told(), range.keys()));
    }
    for (Range range : lacking.ranges()) {
      all.add(Missing.suspectedRange(range.from(), range.to(), nowMillis));
    }
    all.sort(Comparator.comparingLong(Missing::from));
    MissingRanges ranges = new MissingRanges();
    all.forEach(ranges::add);
    return ranges;
  }

  private NumberSet missingNumbers() {
    NumberSet lacking = new NumberSet();
    savedState.holes().forEach(hole -> lacking.add(hole.from(), hole.to()));
    long watermark = savedState.extent().watermark();
    long highest = highestKnownNumber();
    // Counted from the watermark: a state that 1.0.0 saved can reach the largest long.
    long above = highest - watermark;
    for (int i = 1; i <= Math.min(Completed.WINDOW_BITS, above); i++) {
      if (!completedNumbers.isBitSet(watermark + i)) {
        lacking.add(watermark + i, watermark + i);
      }
    }
    if (above > Completed.WINDOW_BITS) {
      lacking.add(watermark + Completed.WINDOW_BITS + 1, highest);
    }
    savedState.explained().forEach(range -> lacking.remove(range.from(), range.to()));
    return lacking;
  }
}
