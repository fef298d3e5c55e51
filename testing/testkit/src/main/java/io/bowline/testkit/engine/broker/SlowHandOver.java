// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.broker;

import io.bowline.transport.LaneListener;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;

/** The listener of a member whose handlers need a second to finish when lanes are revoked. */
public final class SlowHandOver implements LaneListener {
  private static final Duration FINISHING = Duration.ofSeconds(1);

  private final Environment env;
  private final Set<Integer> owned = new HashSet<>();
  private final Set<Integer> shared = new TreeSet<>();
  private boolean handedOver;

  /** Creates a listener that compares its lanes with what the environment's members receive. */
  public SlowHandOver(Environment env) {
    this.env = env;
  }

  @Override
  public void assigned(Set<Integer> lanes) {
    owned.addAll(lanes);
  }

  @Override
  public void revoking(Set<Integer> lanes) {
    if (!lanes.isEmpty()) {
      env.holdsWithin(FINISHING, () -> false);
      lost(lanes);
    }
  }

  @Override
  public void lost(Set<Integer> lanes) {
    noteShared();
    handedOver |= owned.removeAll(lanes);
  }

  public boolean hasHandedOver() {
    return handedOver;
  }

  /** The lanes of which another member received a message while this one owned them. */
  public Set<Integer> shared() {
    return shared;
  }

  public void noteShared() {
    env.seen().stream()
        .map(arrival -> arrival.delivery().lane())
        .filter(owned::contains)
        .forEach(shared::add);
  }
}
