// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.gap.ChainState;
import io.bowline.message.engine.ConfirmedNumbers;
import io.bowline.message.engine.NumberRangeSet;
import io.bowline.report.engine.ChainReconciliation;
import org.jspecify.annotations.Nullable;

/** Compares the watermark of a relay with a group's saved progress. Pure. */
public final class UnfinishedNumbers {
  private UnfinishedNumbers() {}

  /**
   * The confirmed numbers that the group is owed, and that are neither finished, dismissed nor in a
   * reported gap.
   *
   * @param state null if the group has saved nothing of the chain
   * @param firstOwed from this number on, the state shows every arrival, also before its baseline
   */
  public static NumberRangeSet of(
      ConfirmedNumbers watermark, @Nullable ChainState state, long firstOwed) {
    NumberRangeSet owed = NumberRangeSet.between(firstOwed, watermark.highest());
    NumberRangeSet all =
        ChainReconciliation.of(NumberRangeSet.of(watermark.ranges()), state).unfinished();
    NumberRangeSet unfinished = state != null && state.extent().firm() ? all : all.intersect(owed);
    if (state != null) {
      NumberRangeSet.of(state.explained())
          .intersect(NumberRangeSet.between(1, state.extent().base() - 1))
          .intersect(owed)
          .ranges()
          .forEach(skipped -> unfinished.add(skipped.from(), skipped.to()));
    }
    return unfinished;
  }
}
