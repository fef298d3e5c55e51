// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import java.util.ArrayList;
import java.util.List;

/**
 * Decides which lanes a member gives up, knowing only its own lanes and the number of members. The
 * lowest lanes divide evenly, and a member keeps its share of them. Of the remaining ones, which
 * are fewer than the members, it keeps one. So shares differ by at most one when no member has an
 * excess. That state is reached, because a lane that is given up goes to the member that has waited
 * longest for it, and so visits all in turn until one keeps it. Pure.
 */
final class LaneBalancingRule {
  private LaneBalancingRule() {}

  /**
   * The lanes to give up.
   *
   * @param assignedLanes the lanes of this member, starting with those that it would rather keep
   */
  static List<Integer> excessLanes(int laneCount, int memberCount, List<Integer> assignedLanes) {
    int share = laneCount / memberCount;
    int even = 0;
    int remaining = 0;
    List<Integer> excess = new ArrayList<>();
    for (int lane : assignedLanes) {
      if (lane < share * memberCount ? ++even > share : ++remaining > 1) {
        excess.add(lane);
      }
    }
    return excess;
  }
}
