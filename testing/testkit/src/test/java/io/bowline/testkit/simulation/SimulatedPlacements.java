// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The record of the broker on which the one topic of one outbox is. */
final class SimulatedPlacements implements PlacementStore {
  private @Nullable TopicBrokerPlacement placement;

  @Override
  public List<TopicBrokerPlacement> read(TopicBrokerPlacement.GroupOrOutbox owner) {
    return readAll();
  }

  @Override
  public List<TopicBrokerPlacement> readAll() {
    return placement == null ? List.of() : List.of(placement);
  }

  @Override
  public boolean compareAndSet(@Nullable TopicBrokerPlacement expected, TopicBrokerPlacement next) {
    boolean unchanged = Objects.equals(placement, expected);
    placement = unchanged ? next : placement;
    return unchanged;
  }

  /** Changes the state as a move does; false if there is no record, or it is in that state. */
  boolean change(TopicBrokerPlacement.MoveState next) {
    TopicBrokerPlacement now = placement;
    return now != null && now.state() != next && compareAndSet(now, now.withState(next, null));
  }
}
