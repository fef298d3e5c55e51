// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.backlog;

import io.bowline.backlog.BacklogView;
import io.bowline.consumer.engine.handling.SafeLogging;
import io.bowline.machine.Machine;
import io.bowline.retry.SteadyClock;
import io.bowline.transport.Backlog;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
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

  private final Question question;
  private final Machine machine;
  private final HeldBacklog heldBacklog;
  private final @Nullable BacklogAlarm alarm;
  private final @Nullable LoadShedder shed;
  private final SteadyClock clock;
  private final AtomicBoolean begun = new AtomicBoolean();
  private volatile double messages = Double.NaN;
  private volatile BacklogView view =
      BacklogView.unknown(
          "the broker was not asked yet: the first check has started", 0, Optional.empty());
  private boolean logged;

  /**
   * How the broker is asked for the backlog, and how often.
   *
   * @param who names the consumer in the log
   * @param period the time from the end of one request to the beginning of the next
   */
  public record Question(String who, String group, Supplier<Backlog> backlog, Duration period) {}

  public BacklogMonitor(
      Question question,
      Machine machine,
      @Nullable BacklogAlarm alarm,
      @Nullable LoadShedder shed) {
    this.question = question;
    this.machine = machine;
    this.clock = machine.clock();
    this.alarm = alarm;
    this.shed = shed;
    this.heldBacklog = new HeldBacklog(alarm != null);
  }

  /** The size of the backlog at the last check; not a number if unknown. */
  public double messages() {
    return messages;
  }

  /** The result of the last check. */
  public BacklogView view() {
    return view;
  }

  /** The part of the backlog that is in memory, as the polling thread reports it. */
  public HeldBacklog heldBacklog() {
    return heldBacklog;
  }

  /** Whether an alarm or load shedding needs the checks from the consumer's start. */
  public boolean isWanted() {
    return alarm != null || shed != null;
  }

  /** Starts the checks, until the latch opens; the second call does nothing. */
  public void begin(CountDownLatch closing) {
    if (closing.getCount() > 0 && begun.compareAndSet(false, true)) {
      Runnable watch = () -> run(closing);
      SafeLogging.run(() -> machine.start(watch, "bowline-backlog-" + question.group));
    }
  }

  /** Checks at each interval, until the latch opens. */
  void run(CountDownLatch closing) {
    try {
      do {
        measure(closing);
      } while (!machine.await(closing, question.period));
    } catch (InterruptedException ended) {
      Thread.currentThread().interrupt();
    } finally {
      end();
    }
  }

  private void end() {
    messages = Double.NaN;
    view = BacklogView.unknown("the consumer is closed", 0, Optional.empty());
    if (alarm != null) {
      alarm.close();
    }
  }

  private void measure(CountDownLatch closing) {
    HeldBacklog.Seen seen = heldBacklog.seen(); // before asking the broker, to count nothing twice
    Backlog answer = null;
    try {
      answer = question.backlog.get();
      logged = false;
    } catch (RuntimeException | Error failure) { // only the metric is affected
      if (closing.getCount() > 0) {
        warn(failure);
      }
      String trouble = failure.getClass().getName() + ": " + failure.getMessage();
      view = BacklogView.unknown(trouble, seen.held(), Optional.of(clock.instant()));
    }
    messages = answer == null ? Double.NaN : answer.messages();
    if (answer != null) {
      view = BacklogView.joined(answer, seen.lanes(), clock.instant());
    }
    if (closing.getCount() > 0) {
      judge(view, seen);
    }
  }

  private void judge(BacklogView now, HeldBacklog.Seen seen) {
    try {
      if (shed != null) {
        shed.next(now);
      }
      if (alarm != null) {
        alarm.next(now, seen, clock.nanos());
      }
    } catch (RuntimeException | Error failure) { // the next check is not affected
      log.error("{}: evaluating the backlog failed; the next check follows", question.who, failure);
    }
  }

  /** Logs a failure once, until the backlog is known again. */
  private void warn(Throwable failure) {
    if (!logged) {
      log.warn(
          "{}: the backlog is unknown; retried every {}: {}",
          question.who,
          question.period,
          failure.getMessage());
    }
    logged = true;
    log.debug("{}: the backlog is unknown", question.who, failure);
  }
}
