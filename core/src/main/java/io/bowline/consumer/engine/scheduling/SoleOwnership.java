// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import io.bowline.transport.Subscription;
import io.bowline.transport.engine.OwnershipConfirming;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.time.Duration;

/**
 * Knows since when a subscription has had no reason to think that another member has its messages.
 * The polling thread reports, and any thread may ask.
 */
public final class SoleOwnership {
  /** How old the broker's confirmation and the poll that has seen it may each be. */
  private static final Duration MAX_AGE = Duration.ofSeconds(1);

  /** After such a standstill, what seems to come from the broker may have waited in a socket. */
  private static final Duration MAX_TIME_BETWEEN_POLLS = Duration.ofSeconds(2);

  private long lastPollNanos = System.nanoTime();
  private volatile long sinceNanos = lastPollNanos;
  private volatile long confirmedUntilNanos = lastPollNanos;

  /** Lanes were assigned, whose earlier owner may still run their messages. */
  public void onLanesAssigned() {
    sinceNanos = System.nanoTime();
  }

  public void onPolled(Subscription subscription) {
    long now = System.nanoTime();
    if (now - lastPollNanos > MAX_TIME_BETWEEN_POLLS.toNanos()) {
      sinceNanos = now;
    }
    lastPollNanos = now;
    OwnershipConfirming broker = subscription.capability(OwnershipConfirming.class).orElse(null);
    boolean isConfirmed =
        broker != null
            && broker.wasConfirmedWithin(MAX_AGE)
            && (subscription.holdsLanesAlone()
                || TransportCapabilityLookup.lossFacts(subscription).deliversInTurns());
    confirmedUntilNanos = isConfirmed ? now + MAX_AGE.toNanos() : now;
  }

  boolean hasLasted(Duration time) {
    long now = System.nanoTime();
    return confirmedUntilNanos - now > 0 && now - sinceNanos >= time.toNanos();
  }
}
