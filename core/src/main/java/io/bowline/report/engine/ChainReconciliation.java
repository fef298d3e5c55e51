// SPDX-License-Identifier: Apache-2.0
package io.bowline.report.engine;

import io.bowline.gap.ChainState;
import io.bowline.gap.ChainState.Absent;
import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.engine.NumberRangeSet;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The numbers of one chain that were sent during a time, by their state in the group. Each number
 * is in exactly one of the sets. Pure.
 */
public record ChainReconciliation(
    NumberRangeSet unseen,
    NumberRangeSet dismissed,
    NumberRangeSet finished,
    NumberRangeSet setAside,
    NumberRangeSet lost,
    NumberRangeSet unfinished,
    long duplicates,
    List<KeyNumbers> keysWithMissingNumbers) {

  /**
   * Compares these numbers with the state of a group.
   *
   * @param state what it has completed of the chain; null if it is unknown
   */
  public static ChainReconciliation of(NumberRangeSet sent, @Nullable ChainState state) {
    if (state == null) {
      NumberRangeSet none = new NumberRangeSet();
      return new ChainReconciliation(none, none, none, none, none, sent, 0, List.of());
    }
    NumberRangeSet unseen = sent.intersect(NumberRangeSet.between(1, state.extent().base() - 1));
    NumberRangeSet asked = sent.without(unseen);
    NumberRangeSet dismissed = asked.intersect(NumberRangeSet.of(state.explained()));
    List<Range> absent = new ArrayList<>();
    List<Range> reported = new ArrayList<>();
    List<KeyNumbers> keys = new ArrayList<>();
    for (Absent range : state.missing()) {
      Range numbers = new Range(range.from(), range.to());
      absent.add(numbers);
      if (range.told() && asked.intersect(NumberRangeSet.of(List.of(numbers))).cardinality() > 0) {
        reported.add(numbers);
        keys.addAll(range.keys());
      }
    }
    NumberRangeSet lost = asked.intersect(NumberRangeSet.of(reported));
    NumberRangeSet completed =
        asked
            .intersect(completedNumbers(state))
            .without(dismissed)
            .without(NumberRangeSet.of(absent))
            .without(NumberRangeSet.of(state.holes()));
    NumberRangeSet setAside = completed.intersect(NumberRangeSet.of(state.counts().setAside()));
    return new ChainReconciliation(
        unseen,
        dismissed,
        completed.without(setAside),
        setAside,
        lost,
        asked.without(dismissed).without(completed).without(lost),
        state.counts().duplicates(),
        List.copyOf(keys));
  }

  /**
   * The numbers up to the watermark, and those above it whose bit is set in the window. The caller
   * removes the dismissed and lost ones.
   */
  private static NumberRangeSet completedNumbers(ChainState state) {
    long watermark = state.extent().watermark();
    List<Range> ranges = new ArrayList<>(NumberRangeSet.between(1, watermark).ranges());
    for (int i = 0; i < state.window().size() * Long.SIZE; i++) {
      if (((state.window().get(i / Long.SIZE) >>> i) & 1) != 0) {
        ranges.add(new Range(watermark + 1 + i, watermark + 1 + i));
      }
    }
    return NumberRangeSet.of(ranges);
  }
}
