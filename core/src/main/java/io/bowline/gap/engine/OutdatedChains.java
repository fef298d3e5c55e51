// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.ChainState;
import io.bowline.gap.ChainState.Absent;
import java.util.List;

/**
 * Corrects the saved chains of a lane that a member without the gap store may have had since. What
 * that member has processed would otherwise look lost. Pure.
 */
public final class OutdatedChains {
  private OutdatedChains() {}

  /** The chain with its reported gaps, and no other expectation: its next jump is no loss. */
  public static ChainState forgetProgress(ChainState chain) {
    long highest =
        new ChainStateConverter(chain, new CompletedSequenceSet(chain)).highestKnownNumber();
    long watermark = Math.min(highest, Long.MAX_VALUE - 1);
    return new ChainState(
        chain.source(),
        chain.epoch(),
        new ChainState.Extent(watermark + 1, watermark, false),
        List.of(),
        List.of(),
        chain.explained(),
        chain.missing().stream().filter(Absent::told).toList(),
        chain.counts());
  }
}
