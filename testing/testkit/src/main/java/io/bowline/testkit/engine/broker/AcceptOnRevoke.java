// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.broker;

import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Subscription;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A listener that accepts its only delivery when the lane is about to be revoked. */
public final class AcceptOnRevoke implements LaneListener {
  private @Nullable Subscription subscription;
  private @Nullable Delivery held;
  private boolean accepted;

  public void hold(Subscription by, Delivery delivery) {
    subscription = by;
    held = delivery;
  }

  /** Whether this listener was notified in time, and the delivery could still be accepted. */
  public boolean accepted() {
    return accepted;
  }

  @Override
  public void assigned(Set<Integer> lanes) {}

  @Override
  public void revoking(Set<Integer> lanes) {
    if (subscription != null && held != null && lanes.contains(held.lane())) {
      accepted = subscription.accept(held);
    }
  }

  @Override
  public void lost(Set<Integer> lanes) {}
}
