// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.arrival;

import io.bowline.consumer.engine.gap.GapTracker;
import io.bowline.consumer.engine.health.ConsumerHealthMonitor;
import io.bowline.consumer.engine.health.ConsumerMeters;
import io.bowline.consumer.engine.health.StoreOutageDetector;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.consumer.engine.scheduling.SoleOwnership;
import io.bowline.consumer.engine.settings.ConsumerSettings.ArrivalSettings;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Loss;
import io.bowline.transport.SubscriptionSpec;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reacts to lanes that are assigned, revoked and lost. Confined to the polling thread. */
public final class LaneAssignmentListener implements LaneListener {
  private static final Logger log = LoggerFactory.getLogger(LaneAssignmentListener.class);

  private final SubscriptionSpec spec;
  private final ArrivalSettings settings;
  private final ConsumerMessageBuffer bufferedMessages;
  private final GapTracker gapTracker;
  private final WrongLaneDetector misplacedMessages;
  private final ConsumerMeters meters;
  private final StoreOutageDetector storeOutageDetector;
  private final ConsumerHealthMonitor healthMonitor;
  private final Supplier<LaneDrainer> drainer;
  private final Set<Integer> ownedLanes = new HashSet<>();
  private final SoleOwnership ownership = new SoleOwnership();

  /** Lets the handlers of revoked lanes finish. */
  public interface LaneDrainer {
    /** Finishes the messages of these lanes if returning them costs much; returns the time left. */
    Duration finishBeforeLeaving(IntPredicate isLaneLeaving, Duration timeout);

    /** Acknowledges finished messages until no handler of these lanes runs, or the time is over. */
    void settleUntilIdle(List<AssignedLaneState> lanes, Duration timeout);
  }

  /**
   * Creates the listener of a subscription.
   *
   * @param drainer exists before the first poll
   */
  public LaneAssignmentListener(
      SubscriptionSpec spec,
      ArrivalSettings settings,
      ConsumerMeters meters,
      StoreOutageDetector storeOutageDetector,
      ConsumerHealthMonitor healthMonitor,
      ConsumerMessageBuffer bufferedMessages,
      GapTracker gapTracker,
      WrongLaneDetector misplacedMessages,
      Supplier<LaneDrainer> drainer) {
    this.misplacedMessages = misplacedMessages;
    this.spec = spec;
    this.settings = settings;
    this.bufferedMessages = bufferedMessages;
    this.gapTracker = gapTracker;
    this.meters = meters;
    this.storeOutageDetector = storeOutageDetector;
    this.healthMonitor = healthMonitor;
    this.drainer = drainer;
  }

  public int ownedLaneCount() {
    return ownedLanes.size();
  }

  /** Any thread may call this. */
  public SoleOwnership ownership() {
    return ownership;
  }

  @Override
  public void assigned(Set<Integer> lanes) {
    ownership.onLanesAssigned();
    ownedLanes.addAll(lanes);
    gapTracker.onLanesAssigned(lanes);
    misplacedMessages.forgetSeals(lanes);
    meters.countAssignedLanes(lanes.size());
    log.info("Group {} of {}: lanes {} assigned", spec.group(), spec.topic(), lanes);
  }

  @Override
  public void revoking(Set<Integer> lanes) {
    Duration rest = drainer.get().finishBeforeLeaving(lanes::contains, settings.leaveWithin());
    ownedLanes.removeAll(lanes);
    List<AssignedLaneState> leaving = bufferedMessages.removeLanes(lanes);
    drainer.get().settleUntilIdle(leaving, rest);
    gapTracker.onLanesRevoked(lanes);
    meters.countRevokedLanes(lanes.size());
    log.info("Group {} of {}: lanes {} revoked", spec.group(), spec.topic(), lanes);
  }

  @Override
  public void lost(Set<Integer> lanes) {
    if (lanes.isEmpty()) {
      return;
    }
    ownedLanes.removeAll(lanes);
    bufferedMessages.removeLanes(lanes);
    gapTracker.forgetLanes(lanes);
    meters.countLostLanes(lanes.size());
    if (storeOutageDetector.healthReason().isEmpty()) { // health reports a lost store itself
      healthMonitor.onLanesLost();
    }
    log.warn(
        "Group {} of {}: lanes {} lost; their unfinished messages will be redelivered",
        spec.group(),
        spec.topic(),
        lanes);
  }

  @Override
  public void missed(Loss loss) {
    gapTracker.onBrokerLoss(loss);
  }
}
