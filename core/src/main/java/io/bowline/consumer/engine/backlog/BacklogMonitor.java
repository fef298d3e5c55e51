// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.backlog;

import io.bowline.backlog.BacklogAdvice;
import io.bowline.backlog.BacklogView;
import io.bowline.consumer.engine.diversion.LoadShedder;
import io.bowline.consumer.engine.failure.SafeLogging;
import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.transport.Backlog;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the broker for the group's backlog at intervals and reports it, on a thread of its own,
 * since an answer may be late and neither polling nor handlers may wait for it. While it is
 * unknown, the metric is not a number; old answers are never shown as new. It starts when the first
 * reader needs it.
 */
public final class BacklogMonitor {
  private static final Logger log = LoggerFactory.getLogger(BacklogMonitor.class);

  private final BacklogQuery backlogQuery;
  private final Machine machine;
  private final InMemoryBacklogSampler inMemoryBacklog;
  private final @Nullable BacklogAlarm alarm;
  private final @Nullable LoadShedder loadShedder;
  private final SteadyClock clock;
  private final AtomicBoolean started = new AtomicBoolean();
  private final List<ReplayBacklog> replayBacklogs = new CopyOnWriteArrayList<>();
  private volatile double backlogMessages = Double.NaN;
  private volatile BacklogView latestView =
      BacklogView.unknown(
          "the broker was not asked yet: the first check has started", 0, Optional.empty());
  private volatile OptionalInt maxBusyMembers = OptionalInt.empty();
  private boolean failureLogged;

  /**
   * How the broker is asked for the backlog, and how often.
   *
   * @param consumerName names the consumer in the log
   * @param period the time from the end of one request to the beginning of the next
   */
  public record BacklogQuery(
      String consumerName, String group, Supplier<Backlog> backlog, Duration period) {}

  public BacklogMonitor(
      BacklogQuery backlogQuery,
      Machine machine,
      @Nullable BacklogAlarm alarm,
      @Nullable LoadShedder loadShedder) {
    this.backlogQuery = backlogQuery;
    this.machine = machine;
    this.clock = machine.newClock();
    this.alarm = alarm;
    this.loadShedder = loadShedder;
    this.inMemoryBacklog = new InMemoryBacklogSampler(alarm != null);
  }

  /** The size of the backlog at the last check; not a number if unknown. */
  public double backlogMessages() {
    return backlogMessages;
  }

  /** Adds the backlog of a replay group to each check, and returns its size, or NaN if unknown. */
  public DoubleSupplier watchReplayBacklog(Supplier<Backlog> query) {
    ReplayBacklog added = new ReplayBacklog(query);
    replayBacklogs.add(added);
    return () -> Double.isNaN(backlogMessages) ? Double.NaN : added.messages;
  }

  /** The group's backlog as of the last check. */
  public BacklogView latestView() {
    return latestView;
  }

  /** The advice of the last check; empty unless an alarm has found the backlog high. */
  public Optional<BacklogAdvice> latestAdvice() {
    return alarm == null ? Optional.empty() : alarm.latestAdvice();
  }

  /** Notes the most members that the broker serves at once, as the subscription reports it. */
  public void setMaxBusyMembers(OptionalInt members) {
    maxBusyMembers = members;
  }

  /** The part of the backlog that is in memory, as the polling thread reports it. */
  public InMemoryBacklogSampler inMemoryBacklog() {
    return inMemoryBacklog;
  }

  /** Whether an alarm or load shedding needs the checks from the consumer's start. */
  public boolean isNeededFromStart() {
    return alarm != null || loadShedder != null;
  }

  /**
   * Starts to measure the backlog at intervals, until the consumer closes. A second call does
   * nothing.
   */
  public void startChecks(CountDownLatch closing) {
    if (closing.getCount() > 0 && started.compareAndSet(false, true)) {
      Runnable watch = () -> checkUntilClosed(closing);
      SafeLogging.run(() -> machine.start(watch, "bowline-backlog-" + backlogQuery.group));
    }
  }

  /** Measures the backlog at each interval, until the consumer closes. */
  void checkUntilClosed(CountDownLatch closing) {
    try {
      do {
        measureBacklog(closing);
      } while (!machine.await(closing, backlogQuery.period));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } finally {
      onConsumerClosed();
    }
  }

  private void onConsumerClosed() {
    backlogMessages = Double.NaN;
    latestView = BacklogView.unknown("the consumer is closed", 0, Optional.empty());
    if (alarm != null) {
      alarm.close();
    }
  }

  private void measureBacklog(CountDownLatch closing) {
    // The snapshot precedes the question to the broker, so that nothing is counted twice.
    InMemoryBacklogSampler.BacklogSnapshot seen = inMemoryBacklog.snapshot();
    Backlog answer = null;
    try {
      answer = backlogQuery.backlog.get();
      failureLogged = false;
    } catch (RuntimeException | Error failure) { // only the metric is affected
      if (closing.getCount() > 0) {
        logFailureOnce(failure);
      }
      String trouble = failure.getClass().getName() + ": " + failure.getMessage();
      latestView =
          BacklogView.unknown(trouble, seen.bufferedMessageCount(), Optional.of(clock.instant()));
    }
    backlogMessages = answer == null ? Double.NaN : answer.messages();
    if (answer != null) {
      latestView = BacklogView.joined(answer, seen.lanes(), clock.instant());
    }
    if (closing.getCount() > 0) {
      updateShedderAndAlarm(latestView, seen);
      replayBacklogs.forEach(ReplayBacklog::measure);
    }
  }

  private void updateShedderAndAlarm(
      BacklogView view, InMemoryBacklogSampler.BacklogSnapshot memorySnapshot) {
    try {
      if (loadShedder != null) {
        loadShedder.onMeasurement(view);
      }
      if (alarm != null) {
        alarm.onMeasurement(view, memorySnapshot, maxBusyMembers, clock.nanos());
      }
    } catch (RuntimeException | Error failure) { // the next check is not affected
      log.error(
          "{}: evaluating the backlog failed; the next check follows",
          backlogQuery.consumerName,
          failure);
    }
  }

  /** Logs a failure once, until the backlog is known again. */
  private void logFailureOnce(Throwable failure) {
    if (!failureLogged) {
      log.warn(
          "{}: the backlog is unknown; retried every {}: {}",
          backlogQuery.consumerName,
          backlogQuery.period,
          failure.getMessage());
    }
    failureLogged = true;
    log.debug("{}: the backlog is unknown", backlogQuery.consumerName, failure);
  }

  private final class ReplayBacklog {
    private static final int MAX_CHECKS_PER_QUERY = 20;

    private final Supplier<Backlog> query;
    private volatile double messages = Double.NaN;
    private int checksPerQuery = 1;
    private int checksSinceQuery;

    ReplayBacklog(Supplier<Backlog> query) {
      this.query = query;
    }

    /**
     * Backs off after failures, and skips a broker that has just failed to answer. A timeout delays
     * the next check, on which shedding depends, and a refusal is written to the broker's log.
     */
    void measure() {
      if (Double.isNaN(backlogMessages) || ++checksSinceQuery < checksPerQuery) {
        messages = Double.NaN;
        return;
      }
      checksSinceQuery = 0;
      try {
        messages = query.get().messages();
        checksPerQuery = 1;
      } catch (RuntimeException | Error failure) { // a consumer needs no permission for this
        messages = Double.NaN;
        checksPerQuery = Math.min(2 * checksPerQuery, MAX_CHECKS_PER_QUERY);
        log.debug("{}: the backlog of its replay is unknown", backlogQuery.consumerName, failure);
      }
    }
  }
}
