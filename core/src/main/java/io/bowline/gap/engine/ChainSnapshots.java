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
  private final ChainState saved;
  private final Completed completed;

  ChainSnapshots(ChainState saved, Completed completed) {
    this.saved = saved;
    this.completed = completed;
  }

  static ChainState state(LaneTrack chain, Completed completed) {
    List<Long> window = new ArrayList<>();
    for (long word : completed.window()) {
      window.add(word);
    }
    List<Absent> missing = new ArrayList<>();
    for (Missing range : chain.missing()) {
      boolean promised = range.promised();
      missing.add(
          new Absent(
              range.from(), range.to(), range.since(), promised, range.reported(), range.keys()));
    }
    return new ChainState(
        chain.source,
        chain.epoch,
        chain.extent(completed.watermark()),
        window,
        completed.holes().ranges(),
        chain.explained(),
        missing,
        new Counts(completed.setAside().ranges(), chain.duplicates()));
  }

  /** The highest known number. */
  long highest() {
    long highest = completed.highest();
    for (Absent range : saved.missing()) {
      highest = Math.max(highest, range.to());
    }
    for (Range range : saved.explained()) {
      highest = Math.max(highest, range.to());
    }
    return highest;
  }

  /**
   * The missing numbers, and those that had arrived but were not finished, which may arrive again.
   */
  MissingRanges missing(long now, boolean inTurn) {
    List<Missing> all = new ArrayList<>();
    NumberSet lacking = lacking();
    for (Absent range : saved.missing()) {
      lacking.remove(range.from(), range.to());
      long promised = inTurn ? range.since() : now;
      long promisedAt = range.promised() ? promised : Missing.NOT_PROMISED;
      all.add(
          new Missing(
              range.from(), range.to(), range.since(), promisedAt, range.told(), range.keys()));
    }
    for (Range range : lacking.ranges()) {
      all.add(Missing.suspect(range.from(), range.to(), now));
    }
    all.sort(Comparator.comparingLong(Missing::from));
    MissingRanges ranges = new MissingRanges();
    all.forEach(ranges::add);
    return ranges;
  }

  private NumberSet lacking() {
    NumberSet lacking = new NumberSet();
    saved.holes().forEach(hole -> lacking.add(hole.from(), hole.to()));
    long watermark = saved.extent().watermark();
    long highest = highest();
    // Counted from the watermark: a state that 1.0.0 saved can reach the largest long.
    long above = highest - watermark;
    for (int i = 1; i <= Math.min(Completed.WINDOW, above); i++) {
      if (!completed.isSet(watermark + i)) {
        lacking.add(watermark + i, watermark + i);
      }
    }
    if (above > Completed.WINDOW) {
      lacking.add(watermark + Completed.WINDOW + 1, highest);
    }
    saved.explained().forEach(range -> lacking.remove(range.from(), range.to()));
    return lacking;
  }
}
