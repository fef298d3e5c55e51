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
import io.bowline.engine.ThrottledLog;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Notifies when the backlog crosses a threshold, with advice. Confined to the thread of {@link
 * BacklogMonitor}, except {@link #close}.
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
  private final BooleanSupplier canTopicGrow;
  private final BacklogRates rates = new BacklogRates();
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private int ownedLaneCount;

  /**
   * Whether the backlog became high before enough rates were measured, so that advice is still to
   * be logged.
   */
  private boolean isAdvicePending;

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
   * @param canTopicGrow whether the topic can get more lanes
   */
  public BacklogAlarm(
      String consumerName,
      String topic,
      String group,
      BacklogPolicy policy,
      BacklogNotifier notifier,
      GroupCapacityEstimator capacityEstimator,
      BooleanSupplier canTopicGrow) {
    this.canTopicGrow = canTopicGrow;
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
      BacklogView view, InMemoryBacklogSampler.BacklogSnapshot memorySnapshot, long nowNanos) {
    if (memorySnapshot.ownedLaneCount() != ownedLaneCount) {
      rates.restart(); // the rates of this member no longer apply
      ownedLaneCount = memorySnapshot.ownedLaneCount();
    }
    rates.add(
        new BacklogRates.Sample(
            nowNanos,
            view.messages(),
            memorySnapshot.acknowledgedCount(),
            memorySnapshot.handlerLoadSums()));
    BacklogLevel.Change change = level.next(view);
    if (change == BacklogLevel.Change.NONE) {
      if (isAdvicePending) {
        logLateAdvice(view);
      }
      return;
    }
    boolean high = change == BacklogLevel.Change.ROSE;
    BacklogAlert alert = new BacklogAlert(topic, group, high, view, computeAdvice(view));
    isAdvicePending = high && alert.advice().limit() == BacklogAdvice.Limit.UNKNOWN;
    notifier.notify(alert);
    log.atLevel(high && throttledLog.allows("high") ? Level.WARN : Level.INFO)
        .log(
            "{}: the backlog is {}: {} messages ({}). {}",
            consumerName,
            high ? "high" : "low again",
            view.messages().orElse(0),
            view.quality(),
            alert.advice().text());
  }

  private void logLateAdvice(BacklogView view) {
    BacklogAdvice advice = computeAdvice(view);
    if (advice.limit() != BacklogAdvice.Limit.UNKNOWN) {
      isAdvicePending = false;
      log.warn(
          "{}: the backlog is still high: {} messages ({}). {}",
          consumerName,
          view.messages().orElse(0),
          view.quality(),
          advice.text());
    }
  }

  private BacklogAdvice computeAdvice(BacklogView view) {
    return BacklogAdvisor.advise(
        view,
        rates.rates(),
        capacityEstimator.estimateCapacity(ownedLaneCount, view.lanes().size()),
        policy.drainWithin(),
        Optional.of(topic).filter(any -> canTopicGrow.getAsBoolean()));
  }

  /** Ends notifications. */
  void close() {
    notifier.close();
  }
}
