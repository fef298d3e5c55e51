// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.ChainState;
import io.bowline.gap.GapStore.Claim;
import io.bowline.message.LaneNumber.Range;
import org.jspecify.annotations.Nullable;

/**
 * The state of a chain that a gap store has confirmed. While the claim is the latest one, no other
 * member writes the chain, so the store has this state or a later one. Pure.
 */
public record ConfirmedSave(Claim claim, ChainState chain) {
  /**
   * How many numbers of a chain are done with. Unlike the watermark, it also grows behind a message
   * that is missing or waits. It never falls while a consumer holds the lane.
   */
  public static long progressOf(ChainState chain) {
    long done = chain.extent().watermark();
    for (long word : chain.window()) {
      done += Long.bitCount(word);
    }
    for (Range hole : chain.holes()) {
      done -= hole.to() - hole.from() + 1;
    }
    return done;
  }

  /**
   * Whether the store has this state or a later one. A later one comes from a commit whose answer
   * did not arrive.
   *
   * @param stored null if the store lacks the chain
   */
  public boolean isContainedIn(@Nullable ChainState stored) {
    return stored != null && progressOf(stored) >= progressOf(chain);
  }

  /**
   * Throws for a save that the store lacks, unless the lane is unknown there, or another member has
   * claimed it since and may have removed the chain.
   *
   * @param storedClaimNumber 0 if the store does not know the lane
   */
  public void throwIfLost(long storedClaimNumber) {
    CommitsLost.throwIfClaimLost(claim, storedClaimNumber);
    if (storedClaimNumber == claim.number()) {
      throw new CommitsLost("the last save of lane " + claim.lane().lane() + " is gone");
    }
  }
}
