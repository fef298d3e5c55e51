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
   * The confirmed numbers that are neither finished, dismissed nor in a reported gap.
   *
   * @param state null if the group has saved nothing of the chain
   */
  public static NumberRangeSet of(ConfirmedNumbers watermark, @Nullable ChainState state) {
    return ChainReconciliation.of(NumberRangeSet.of(watermark.ranges()), state).unfinished();
  }
}
