// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.backlog;

import io.bowline.backlog.BacklogAdvice;
import io.bowline.backlog.BacklogAlert;
import io.bowline.backlog.BacklogPolicy;
import io.bowline.backlog.BacklogView;
import io.bowline.backlog.engine.BacklogAdvisor;
import io.bowline.backlog.engine.BacklogLevel;
import io.bowline.backlog.engine.BacklogRates;
import io.bowline.backlog.engine.ScalingConstraints;
import io.bowline.backlog.engine.Team;
import io.bowline.engine.LevelLog;
import io.bowline.engine.ThrottledLog;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Notifies when the backlog crosses a threshold, with advice. Confined to the thread of {@link
 * BacklogMonitor}, except {@link #latestAdvice} and {@link #close}.
 */
public final class BacklogAlarm {
  private static final Logger log = LoggerFactory.getLogger(BacklogAlarm.class);

  private final String consumerName;
  private final String topic;
  private final String group;
  private final BacklogPolicy policy;
  private final BacklogLevel level;
  private final BacklogNotifier notifier;
  private final GroupCapacityEstimator capacityEstimator;
  private final Function<OptionalInt, ScalingConstraints> constraints;
  private final BacklogRateWindow window = new BacklogRateWindow();
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private BacklogAdvice.Limit loggedLimit = BacklogAdvice.Limit.UNKNOWN;
  private volatile Optional<Diagnosis> latestDiagnosis = Optional.empty();

  /** Advice, with what it was computed from. */
  private record Diagnosis(BacklogView view, int ownedLaneCount, Team team, BacklogAdvice advice) {}

  /** Estimates the members and handlers that the group has for its backlog. */
  @FunctionalInterface
  public interface GroupCapacityEstimator {
    /**
     * Estimates the capacity of the group.
     *
     * @param ownedLaneCount the lanes of this member alone
     * @param topicLaneCount all lanes
     */
    Team estimateCapacity(int ownedLaneCount, int topicLaneCount);
  }

  /**
   * Creates the alarm of one consumer.
   *
   * @param consumerName names the consumer in the log
   * @param constraints is given the most members that the broker serves at once
   */
  public BacklogAlarm(
      String consumerName,
      String topic,
      String group,
      BacklogPolicy policy,
      BacklogNotifier notifier,
      GroupCapacityEstimator capacityEstimator,
      Function<OptionalInt, ScalingConstraints> constraints) {
    this.constraints = constraints;
    this.consumerName = consumerName;
    this.topic = topic;
    this.group = group;
    this.policy = policy;
    this.level = new BacklogLevel(policy);
    this.notifier = notifier;
    this.capacityEstimator = capacityEstimator;
  }

  /**
   * Adds a measurement of the backlog, and notifies if it has crossed a threshold.
   *
   * @param nowNanos the time, by a steady clock
   */
  void onMeasurement(
      BacklogView view,
      InMemoryBacklogSampler.BacklogSnapshot memorySnapshot,
      OptionalInt maxBusyMembers,
      long nowNanos) {
    BacklogLevel.Change change = level.next(view);
    int ownedLanes = memorySnapshot.ownedLaneCount();
    Team team = capacityEstimator.estimateCapacity(ownedLanes, view.lanes().size());
    BacklogRates.Sample sample =
        new BacklogRates.Sample(
            nowNanos,
            view.messages(),
            memorySnapshot.acknowledgedCount(),
            memorySnapshot.handlerLoadSums());
    ScalingConstraints scaling = constraints.apply(maxBusyMembers);
    if (window.addSample(sample, ownedLanes, team, scaling, change, isBehind(view))) {
      loggedLimit = BacklogAdvice.Limit.UNKNOWN;
    }
    if (!level.isHigh() && change == BacklogLevel.Change.NONE) {
      return;
    }
    BacklogRates measured = window.ratesAt(nowNanos);
    BacklogAdvice advice =
        BacklogAdvisor.advise(view, measured.rates(), team, policy.drainWithin(), scaling);
    latestDiagnosis =
        level.isHigh()
            ? Optional.of(new Diagnosis(view, ownedLanes, team, advice))
            : Optional.empty();
    if (change == BacklogLevel.Change.NONE) {
      logChangedAdvice(view, advice);
    } else {
      reportCrossing(view, advice);
    }
  }

  /** Whether the backlog is at least half way to being high, so that this is no quiet time. */
  private boolean isBehind(BacklogView view) {
    return level.isHigh()
        || view.messages().orElse(0) > policy.above() / 2
        || view.age().filter(age -> age.compareTo(policy.olderThan().dividedBy(2)) > 0).isPresent();
  }

  private void reportCrossing(BacklogView view, BacklogAdvice advice) {
    boolean high = level.isHigh();
    loggedLimit = advice.limit();
    notifier.notify(new BacklogAlert(topic, group, high, view, advice));
    LevelLog.log(
        log,
        high && throttledLog.allows("high") ? Level.WARN : Level.INFO,
        "{}: the backlog is {}: {} messages ({}). {}",
        consumerName,
        high ? "high" : "low again",
        view.messages().orElse(0),
        view.quality(),
        advice.text());
  }

  private void logChangedAdvice(BacklogView view, BacklogAdvice advice) {
    if (advice.limit() != BacklogAdvice.Limit.UNKNOWN && advice.limit() != loggedLimit) {
      loggedLimit = advice.limit();
      boolean warns =
          loggedLimit != BacklogAdvice.Limit.NONE && throttledLog.allows(loggedLimit.name());
      LevelLog.log(
          log,
          warns ? Level.WARN : Level.INFO,
          "{}: the backlog is still high: {} messages ({}). {}",
          consumerName,
          view.messages().orElse(0),
          view.quality(),
          advice.text());
    }
  }

  /** The advice of the last measurement; empty while the backlog is low. */
  Optional<BacklogAdvice> latestAdvice() {
    return latestDiagnosis.map(this::adviceUnlessOutdated);
  }

  /** Advice that was followed must not be given again before its effect is measured. */
  private BacklogAdvice adviceUnlessOutdated(Diagnosis last) {
    Team team = capacityEstimator.estimateCapacity(last.ownedLaneCount, last.view.lanes().size());
    return team.equals(last.team)
        ? last.advice
        : BacklogAdvisor.advise(
            last.view,
            new BacklogRates().rates(),
            team,
            policy.drainWithin(),
            ScalingConstraints.NONE);
  }

  /** Ends notifications. */
  void close() {
    latestDiagnosis = Optional.empty();
    notifier.close();
  }
}
