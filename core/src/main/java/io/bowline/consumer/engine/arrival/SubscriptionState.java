// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.arrival;

import io.bowline.consumer.engine.gap.GapTracker;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.transport.LanePausing;
import io.bowline.transport.Prefetching;
import io.bowline.transport.Subscription;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.util.Optional;

/**
 * A subscription with its assigned lanes and its messages in memory. Confined to the polling
 * thread.
 *
 * @param prefetching present if the broker sends messages ahead of the polls
 * @param holdsLanesAlone whether no other member gets messages of this member's lanes
 */
public record SubscriptionState(
    Subscription subscription,
    LanePausing lanePausing,
    Optional<Prefetching> prefetching,
    boolean holdsLanesAlone,
    LaneAssignmentListener assignments,
    ConsumerMessageBuffer bufferedMessages,
    LaneFlowController laneFlowControl,
    GapTracker gapTracker) {
  public SubscriptionState(
      Subscription subscription,
      LaneAssignmentListener assignments,
      ConsumerMessageBuffer bufferedMessages,
      LaneFlowController laneFlowControl,
      GapTracker gapTracker) {
    this(
        subscription,
        TransportCapabilityLookup.lanePausing(subscription),
        subscription.capability(Prefetching.class),
        subscription.holdsLanesAlone(),
        assignments,
        bufferedMessages,
        laneFlowControl,
        gapTracker);
  }

  public boolean isPrefetching() {
    return prefetching.isPresent();
  }
}
