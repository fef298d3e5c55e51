// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.broker;

import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Subscription;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A listener that accepts its only delivery when the lane is about to be revoked. */
public final class AcceptOnRevokeListener implements LaneListener {
  private @Nullable Subscription subscription;
  private @Nullable Delivery bufferedDelivery;
  private boolean accepted;

  public void acceptWhenRevoked(Subscription owningSubscription, Delivery delivery) {
    subscription = owningSubscription;
    bufferedDelivery = delivery;
  }

  /**
   * Whether the listener succeeded in acknowledging its delivery when the lane was about to be
   * revoked.
   */
  public boolean hasAccepted() {
    return accepted;
  }

  @Override
  public void assigned(Set<Integer> lanes) {}

  @Override
  public void revoking(Set<Integer> lanes) {
    if (subscription != null
        && bufferedDelivery != null
        && lanes.contains(bufferedDelivery.lane())) {
      accepted = subscription.accept(bufferedDelivery);
    }
  }

  @Override
  public void lost(Set<Integer> lanes) {}
}
