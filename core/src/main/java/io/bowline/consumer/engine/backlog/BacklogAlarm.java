// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.backlog;

import io.bowline.backlog.BacklogAdvice;
import io.bowline.backlog.BacklogAlert;
import io.bowline.backlog.BacklogLevel;
import io.bowline.backlog.BacklogPolicy;
import io.bowline.backlog.BacklogRates;
import io.bowline.backlog.BacklogView;
import io.bowline.backlog.Team;
import io.bowline.backlog.engine.BacklogAdvisor;
import io.bowline.backlog.engine.ScalingConstraints;
import io.bowline.engine.LevelLog;
import io.bowline.engine.ThrottledLog;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Notifies when the backlog crosses a threshold, with advice. Confined to the thread of {@link
 * BacklogMonitor}, except {@link #latestAdvice} and {@link #close}.
 */
public final class BacklogAlarm {
  private static final Logger log = LoggerFactory.getLogger(BacklogAlarm.class);

  /** The handlers are sampled once a second, so rates over a shorter time mean nothing. */
  private static final long MIN_MEASURED_NANOS = Duration.ofSeconds(2).toNanos();

  private final String consumerName;
  private final String topic;
  private final String group;
  private final BacklogPolicy policy;
  private final BacklogLevel level;
  private final BacklogNotifier notifier;
  private final GroupCapacityEstimator capacityEstimator;
  private final Function<OptionalInt, ScalingConstraints> constraints;
  private final BacklogRates rates = new BacklogRates();
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private @Nullable Conditions conditions;
  private long measuredSinceNanos;
  private BacklogRates.@Nullable Sample lastSample;
  private BacklogAdvice.Limit loggedLimit = BacklogAdvice.Limit.UNKNOWN;
  private volatile Optional<BacklogAdvice> latestAdvice = Optional.empty();

  /** What must stay the same for measurements to be averaged. */
  private record Conditions(
      boolean isBehind, int ownedLaneCount, int concurrency, double rateLimit, String heldBack) {}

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
    Conditions current =
        new Conditions(
            isBehind(view), ownedLanes, team.concurrency(), team.perSecond(), team.heldBack());
    boolean keepsRatesForLowAlert = change == BacklogLevel.Change.FELL;
    if ((!current.equals(conditions) && !keepsRatesForLowAlert)
        || (change == BacklogLevel.Change.ROSE && isBurst(sample))) {
      rates.restart();
      conditions = current;
      measuredSinceNanos = nowNanos;
      loggedLimit = BacklogAdvice.Limit.UNKNOWN;
    }
    rates.add(sample);
    lastSample = sample;
    if (!level.isHigh() && change == BacklogLevel.Change.NONE) {
      return;
    }
    BacklogRates measured =
        nowNanos - measuredSinceNanos < MIN_MEASURED_NANOS ? new BacklogRates() : rates;
    BacklogAdvice advice =
        BacklogAdvisor.advise(
            view, measured.rates(), team, policy.drainWithin(), constraints.apply(maxBusyMembers));
    latestAdvice = level.isHigh() ? Optional.of(advice) : Optional.empty();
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

  /** Whether the backlog has grown more than twice as fast since the last check as before it. */
  private boolean isBurst(BacklogRates.Sample sample) {
    if (lastSample == null) {
      return false;
    }
    long added = sample.messages().orElse(0) - lastSample.messages().orElse(0);
    return added
        > 2 * Math.max(0, rates.rates().growth()) * (sample.nanos() - lastSample.nanos()) / 1e9;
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
    return latestAdvice;
  }

  /** Ends notifications. */
  void close() {
    latestAdvice = Optional.empty();
    notifier.close();
  }
}
