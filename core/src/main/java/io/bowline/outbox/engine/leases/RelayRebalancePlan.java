// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.leases;

import io.bowline.outbox.Standing;

/**
 * How many lanes a relay must take or release to have an equal share, rounded up. Pure.
 *
 * @param lanesToTake how many more lanes to lease
 * @param lanesToRelease how many lanes to release
 */
public record RelayRebalancePlan(int lanesToTake, int lanesToRelease) {

  /**
   * Computes how many lanes one relay must take or release to have an equal share.
   *
   * @param lanes the number of lanes
   * @param ownedLanes how many lanes this relay has and is not releasing
   */
  public static RelayRebalancePlan of(int lanes, int ownedLanes, Standing standing) {
    int relays = Math.max(1, standing.relays());
    int share = (lanes + relays - 1) / relays;
    int give = Math.max(0, ownedLanes - share);
    int take = Math.max(0, Math.min(share - ownedLanes, standing.free()));
    return new RelayRebalancePlan(take, give);
  }
}
