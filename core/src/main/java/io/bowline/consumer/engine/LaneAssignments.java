// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import io.bowline.consumer.engine.gap.GapTracker;
import io.bowline.consumer.engine.health.ConsumerMeters;
import io.bowline.consumer.engine.held.HeldMessages;
import io.bowline.consumer.engine.held.LaneMessages;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Loss;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reacts to lanes that are assigned, revoked and lost. Confined to the polling thread. */
final class LaneAssignments implements LaneListener {
  private static final Logger log = LoggerFactory.getLogger(LaneAssignments.class);

  private final ConsumerSettings settings;
  private final HeldMessages held;
  private final GapTracker gaps;
  private final MisplacedMessages misplaced;
  private final Settler settler;
  private final Set<Integer> owned = new HashSet<>();

  /** Acknowledges what handlers finished. */
  interface Settler {
    /** Finishes the messages of these lanes if returning them costs much; returns the time left. */
    Duration finishBeforeLeaving(IntPredicate lanes, Duration longest);

    /** Acknowledges finished messages until no handler of these lanes runs, or the time is over. */
    void settleUntilIdle(List<LaneMessages> lanes, Duration longest);

    /** Lanes were lost without having been revoked. */
    void lostLanes();

    /** Counts assigned, revoked and lost lanes. */
    ConsumerMeters meters();
  }

  LaneAssignments(
      ConsumerSettings settings,
      HeldMessages held,
      GapTracker gaps,
      MisplacedMessages misplaced,
      Settler settler) {
    this.misplaced = misplaced;
    this.settings = settings;
    this.held = held;
    this.gaps = gaps;
    this.settler = settler;
  }

  /** How many lanes are ours. */
  int owned() {
    return owned.size();
  }

  @Override
  public void assigned(Set<Integer> lanes) {
    owned.addAll(lanes);
    gaps.assigned(lanes);
    misplaced.forget(lanes);
    settler.meters().lanesAssigned(lanes.size());
    log.info("Group {} of {}: lanes {} assigned", settings.group(), settings.topic(), lanes);
  }

  @Override
  public void revoking(Set<Integer> lanes) {
    Duration rest = settler.finishBeforeLeaving(lanes::contains, settings.leaveWithin());
    owned.removeAll(lanes);
    List<LaneMessages> leaving = held.remove(lanes);
    settler.settleUntilIdle(leaving, rest);
    gaps.forget(lanes);
    settler.meters().lanesRevoked(lanes.size());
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
    settler.meters().lanesLost(lanes.size());
    settler.lostLanes();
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
