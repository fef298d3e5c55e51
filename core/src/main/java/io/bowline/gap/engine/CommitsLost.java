// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.GapStore.Claim;

/** The database of a gap store no longer has a commit that it had confirmed to this consumer. */
public final class CommitsLost extends IllegalStateException {
  private static final long serialVersionUID = 1;

  public CommitsLost(String evidence) {
    super(evidence);
  }

  /**
   * Throws if the store has an earlier claim of a lane than one that it has granted.
   *
   * @param storedNumber 0 if the store does not know the lane. That is no evidence, since tests
   *     empty their tables
   */
  public static void throwIfClaimLost(Claim granted, long storedNumber) {
    if (storedNumber > 0 && storedNumber < granted.number()) {
      throw new CommitsLost(
          "lane %d is at claim %d, although claim %d was granted"
              .formatted(granted.lane().lane(), storedNumber, granted.number()));
    }
  }
}
