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
import io.bowline.engine.OncePerMinute;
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

  private final String who;
  private final String topic;
  private final String group;
  private final BacklogPolicy policy;
  private final BacklogLevel level;
  private final BacklogNotifier notifier;
  private final Teams teams;
  private final BooleanSupplier growable;
  private final BacklogRates rates = new BacklogRates();
  private final OncePerMinute warnings = new OncePerMinute();
  private int owned;

  /**
   * Whether the backlog became high before enough rates were measured, so that advice is still to
   * be logged.
   */
  private boolean owesAdvice;

  /** Estimates who works on the backlog. */
  @FunctionalInterface
  public interface Teams {
    /**
     * Estimates the capacity of the group.
     *
     * @param owned the lanes of this member alone
     * @param lanes all lanes
     */
    Team of(int owned, int lanes);
  }

  /**
   * Creates the alarm of one consumer.
   *
   * @param who names the consumer in the log
   * @param growable whether the topic can get more lanes
   */
  public BacklogAlarm(
      String who,
      String topic,
      String group,
      BacklogPolicy policy,
      BacklogNotifier notifier,
      Teams teams,
      BooleanSupplier growable) {
    this.growable = growable;
    this.who = who;
    this.topic = topic;
    this.group = group;
    this.policy = policy;
    this.level = new BacklogLevel(policy);
    this.notifier = notifier;
    this.teams = teams;
  }

  /**
   * Adds a measurement of the backlog, and notifies if it has crossed a threshold.
   *
   * @param nanos the time, by a steady clock
   */
  void next(BacklogView view, HeldBacklog.Seen seen, long nanos) {
    if (seen.owned() != owned) {
      rates.restart(); // the rates of this member no longer apply
      owned = seen.owned();
    }
    rates.add(new BacklogRates.Sample(nanos, view.messages(), seen.acknowledged(), seen.work()));
    BacklogLevel.Change change = level.next(view);
    if (change == BacklogLevel.Change.NONE) {
      if (owesAdvice) {
        logLateAdvice(view);
      }
      return;
    }
    boolean high = change == BacklogLevel.Change.ROSE;
    BacklogAlert alert = new BacklogAlert(topic, group, high, view, advice(view));
    owesAdvice = high && alert.advice().limit() == BacklogAdvice.Limit.UNKNOWN;
    notifier.notify(alert);
    log.atLevel(high && warnings.allows("high") ? Level.WARN : Level.INFO)
        .log(
            "{}: the backlog is {}: {} messages ({}). {}",
            who,
            high ? "high" : "low again",
            view.messages().orElse(0),
            view.quality(),
            alert.advice().text());
  }

  private void logLateAdvice(BacklogView view) {
    BacklogAdvice advice = advice(view);
    if (advice.limit() != BacklogAdvice.Limit.UNKNOWN) {
      owesAdvice = false;
      log.warn(
          "{}: the backlog is still high: {} messages ({}). {}",
          who,
          view.messages().orElse(0),
          view.quality(),
          advice.text());
    }
  }

  private BacklogAdvice advice(BacklogView view) {
    return BacklogAdvisor.advise(
        view,
        rates.rates(),
        teams.of(owned, view.lanes().size()),
        policy.drainWithin(),
        Optional.of(topic).filter(any -> growable.getAsBoolean()));
  }

  /** Ends notifications. */
  void close() {
    notifier.close();
  }
}
