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
  private boolean wasBehind;
  private volatile Optional<Diagnosis> latestDiagnosis = Optional.empty();

  /** Advice, with what it was computed from. */
  private record Diagnosis(BacklogView view, int ownedLaneCount, Team team, BacklogAdvice advice) {}

  /** What must stay the same for measurements to be averaged. */
  private record Conditions(
      int ownedLaneCount, int concurrency, double rateLimit, String heldBack) {}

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
    Conditions current =
        new Conditions(ownedLanes, team.concurrency(), team.perSecond(), team.heldBack());
    if (!current.equals(conditions) && change != BacklogLevel.Change.FELL) {
      conditions = current;
      restartRates(nowNanos);
    } else if (lastSample != null
        && isBehind(view)
        && (!wasBehind || isBurst(lastSample, sample, change))) {
      // The last interval began before the burst, and counts only if that was no quiet time.
      boolean wasBusy =
          rates.rates().atWork()
              >= BacklogAdvisor.SATURATION_THRESHOLD * team.concurrency() * scaling.busyDatabases();
      restartRates(wasBusy ? lastSample.nanos() : nowNanos);
      if (wasBusy) {
        rates.add(lastSample);
      }
    }
    wasBehind = isBehind(view);
    rates.add(sample);
    lastSample = sample;
    if (!level.isHigh() && change == BacklogLevel.Change.NONE) {
      return;
    }
    BacklogRates measured =
        nowNanos - measuredSinceNanos < MIN_MEASURED_NANOS ? new BacklogRates() : rates;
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

  private void restartRates(long sinceNanos) {
    rates.restart();
    measuredSinceNanos = sinceNanos;
    loggedLimit = BacklogAdvice.Limit.UNKNOWN;
  }

  /**
   * Whether the backlog has turned high or doubled, and grown more than twice as fast as before.
   */
  private boolean isBurst(
      BacklogRates.Sample before, BacklogRates.Sample now, BacklogLevel.Change change) {
    if (before.messages().isEmpty()) {
      return change == BacklogLevel.Change.ROSE;
    }
    long added = now.messages().orElse(0) - before.messages().getAsLong();
    double expected = Math.max(0, rates.rates().growth()) * (now.nanos() - before.nanos()) / 1e9;
    return added > 2 * expected
        && (change == BacklogLevel.Change.ROSE || added > before.messages().getAsLong());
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
