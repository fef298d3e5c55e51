// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import io.bowline.consumer.engine.gap.GapTracker;
import io.bowline.consumer.engine.held.HeldMessages;
import io.bowline.consumer.engine.held.LaneRooms;
import io.bowline.transport.LanePausing;
import io.bowline.transport.Prefetching;
import io.bowline.transport.Subscription;
import io.bowline.transport.engine.Capabilities;
import java.util.Optional;

/**
 * A subscription with its assigned lanes and its messages in memory. Confined to the polling
 * thread.
 *
 * @param prefetching present if the broker sends messages ahead of the polls
 * @param holdsLanesAlone whether no other member gets messages of this member's lanes
 */
record Subscribed(
    Subscription subscription,
    LanePausing lanePausing,
    Optional<Prefetching> prefetching,
    boolean holdsLanesAlone,
    LaneAssignments assignments,
    HeldMessages heldMessages,
    LaneRooms laneRooms,
    GapTracker gapTracker) {
  Subscribed(
      Subscription subscription,
      LaneAssignments assignments,
      HeldMessages heldMessages,
      LaneRooms laneRooms,
      GapTracker gapTracker) {
    this(
        subscription,
        Capabilities.lanePausing(subscription),
        subscription.capability(Prefetching.class),
        subscription.holdsLanesAlone(),
        assignments,
        heldMessages,
        laneRooms,
        gapTracker);
  }

  boolean isPrefetching() {
    return prefetching.isPresent();
  }
}
