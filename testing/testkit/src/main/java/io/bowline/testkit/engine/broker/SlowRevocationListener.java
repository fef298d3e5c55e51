// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.broker;

import io.bowline.transport.LaneListener;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;

/** The listener of a member whose handlers need a second to finish when lanes are revoked. */
public final class SlowRevocationListener implements LaneListener {
  private static final Duration HAND_OVER_DELAY = Duration.ofSeconds(1);

  private final BrokerTestEnvironment env;
  private final Set<Integer> ownedLanes = new HashSet<>();
  private final Set<Integer> lanesWithTwoOwners = new TreeSet<>();
  private boolean handedOver;

  /**
   * Creates a listener that detects when another member of the test receives a message from a lane
   * that this listener's member still owns.
   */
  public SlowRevocationListener(BrokerTestEnvironment env) {
    this.env = env;
  }

  @Override
  public void assigned(Set<Integer> lanes) {
    ownedLanes.addAll(lanes);
  }

  @Override
  public void revoking(Set<Integer> lanes) {
    if (!lanes.isEmpty()) {
      env.becomesTrueWithin(HAND_OVER_DELAY, () -> false);
      lost(lanes);
    }
  }

  @Override
  public void lost(Set<Integer> lanes) {
    recordLanesWithTwoOwners();
    handedOver |= ownedLanes.removeAll(lanes);
  }

  public boolean hasHandedOver() {
    return handedOver;
  }

  /** The lanes of which another member received a message while this one owned them. */
  public Set<Integer> lanesWithTwoOwners() {
    return lanesWithTwoOwners;
  }

  public void recordLanesWithTwoOwners() {
    env.allArrivals().stream()
        .map(arrival -> arrival.delivery().lane())
        .filter(ownedLanes::contains)
        .forEach(lanesWithTwoOwners::add);
  }
}
