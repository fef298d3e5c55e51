// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import io.bowline.consumer.engine.gap.GapTracker;
import io.bowline.consumer.engine.health.ConsumerMeters;
import io.bowline.consumer.engine.health.HealthMonitor;
import io.bowline.consumer.engine.held.HeldMessages;
import io.bowline.consumer.engine.held.LaneMessages;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Loss;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reacts to lanes that are assigned, revoked and lost. Confined to the polling thread. */
final class LaneAssignments implements LaneListener {
  private static final Logger log = LoggerFactory.getLogger(LaneAssignments.class);

  private final ConsumerSettings settings;
  private final HeldMessages held;
  private final GapTracker gaps;
  private final MisplacedMessages misplaced;
  private final ConsumerMeters meters;
  private final StoreWatch stores;
  private final HealthMonitor monitor;
  private final Supplier<Leaving> departure;
  private final Set<Integer> owned = new HashSet<>();

  /** Lets the handlers of revoked lanes finish. */
  interface Leaving {
    /** Finishes the messages of these lanes if returning them costs much; returns the time left. */
    Duration finishBeforeLeaving(IntPredicate lanes, Duration longest);

    /** Acknowledges finished messages until no handler of these lanes runs, or the time is over. */
    void settleUntilIdle(List<LaneMessages> lanes, Duration longest);
  }

  /**
   * Creates the listener of a subscription.
   *
   * @param departure exists before the first poll
   */
  LaneAssignments(
      ConsumerSettings settings,
      ConsumerMeters meters,
      StoreWatch stores,
      HealthMonitor monitor,
      HeldMessages held,
      GapTracker gaps,
      MisplacedMessages misplaced,
      Supplier<Leaving> departure) {
    this.misplaced = misplaced;
    this.settings = settings;
    this.held = held;
    this.gaps = gaps;
    this.meters = meters;
    this.stores = stores;
    this.monitor = monitor;
    this.departure = departure;
  }

  int owned() {
    return owned.size();
  }

  @Override
  public void assigned(Set<Integer> lanes) {
    owned.addAll(lanes);
    gaps.assigned(lanes);
    misplaced.forget(lanes);
    meters.lanesAssigned(lanes.size());
    log.info("Group {} of {}: lanes {} assigned", settings.group(), settings.topic(), lanes);
  }

  @Override
  public void revoking(Set<Integer> lanes) {
    Duration rest = departure.get().finishBeforeLeaving(lanes::contains, settings.leaveWithin());
    owned.removeAll(lanes);
    List<LaneMessages> leaving = held.remove(lanes);
    departure.get().settleUntilIdle(leaving, rest);
    gaps.forget(lanes);
    meters.lanesRevoked(lanes.size());
    log.info("Group {} of {}: lanes {} revoked", settings.group(), settings.topic(), lanes);
  }

  @Override
  public void lost(Set<Integer> lanes) {
    if (lanes.isEmpty()) {
      return;
    }
    owned.removeAll(lanes);
    held.remove(lanes);
    gaps.forget(lanes);
    meters.lanesLost(lanes.size());
    if (stores.reason().isEmpty()) { // health reports a lost store itself
      monitor.lostLanes();
    }
    log.warn(
        "Group {} of {}: lanes {} lost; their unfinished messages will be redelivered",
        settings.group(),
        settings.topic(),
        lanes);
  }

  @Override
  public void missed(Loss loss) {
    gaps.missed(loss);
  }
}
