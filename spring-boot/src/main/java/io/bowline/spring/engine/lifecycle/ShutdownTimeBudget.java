// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.engine.Durations;
import io.bowline.engine.Threads;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * Divides the time of a shutdown among Bowline's parts, which close one after another. A part that
 * exceeds its time, as while a server is away, is left to close in the background. With default
 * settings all together take less than the 30 s after which Kubernetes kills a pod. Thread-safe.
 */
public final class ShutdownTimeBudget {
  private static final Logger log = LoggerFactory.getLogger(ShutdownTimeBudget.class);

  /** How long running calls of listeners have by default: 15 s. */
  private static final Duration DEFAULT_LISTENER_DRAIN_TIMEOUT = Duration.ofSeconds(15);

  /**
   * How long consumers have after their running calls, to acknowledge and to leave their groups: 3
   * s.
   */
  private static final Duration LEAVE_GROUP_TIMEOUT = Duration.ofSeconds(3);

  /**
   * The time that listeners, relay, producer and connection share for a shutdown: 26 s. At most the
   * listeners' default timeouts count against it, even if they take longer.
   */
  private static final Duration TOTAL_TIMEOUT = Duration.ofSeconds(26);

  /**
   * How long a component that closes after the listeners, such as the relay, waits for the broker
   * at most, unless it makes progress: 10 s.
   */
  private static final Duration MAX_COMPONENT_CLOSE_TIMEOUT = Duration.ofSeconds(10);

  /**
   * How long a closing component, such as the relay, has to end after its wait for the broker: 1 s.
   */
  private static final Duration COMPONENT_CLOSE_GRACE_PERIOD = Duration.ofSeconds(1);

  /** What a relay that is still sending leaves to the sender and the connection: 4 s. */
  private static final Duration TIME_AFTER_RELAYS = Duration.ofSeconds(4);

  private final Duration listenerDrainTimeout;
  private final AtomicLong spentNanos = new AtomicLong();

  public ShutdownTimeBudget(Environment environment) {
    this.listenerDrainTimeout =
        Binder.get(environment)
            .bind("spring.lifecycle.timeout-per-shutdown-phase", Duration.class)
            .orElse(DEFAULT_LISTENER_DRAIN_TIMEOUT);
  }

  /** How long running calls have, unless the {@code leave-within} of their listener is longer. */
  public Duration listenerDrainTimeout() {
    return listenerDrainTimeout;
  }

  /** How long relays still wait for jobs, which have run on while the listeners stopped. */
  Duration remainingTimeForJobs() {
    return Collections.max(
        List.of(Duration.ZERO, listenerDrainTimeout.minusNanos(spentNanos.get())));
  }

  /** Gives the next shutdown all of its time, after a context was stopped and is started again. */
  void resetSpentTime() {
    spentNanos.set(0);
  }

  /** Stops listeners whose running calls have at most this time. */
  public void stopListeners(Duration drainTimeout, Runnable stop) {
    long took = closeWithTimeout("listeners", drainTimeout.plus(LEAVE_GROUP_TIMEOUT), stop);
    spentNanos.addAndGet(
        Math.min(took, DEFAULT_LISTENER_DRAIN_TIMEOUT.plus(LEAVE_GROUP_TIMEOUT).toNanos()));
  }

  /**
   * Closes a component that stops after the listeners, such as the sender. It gets half of the
   * remaining shutdown time, and at most 10 s.
   */
  public void closeWithinRemainingTime(String componentName, Consumer<Duration> closeWithin) {
    Duration timeout = componentTimeout();
    closeComponent(componentName, timeout, () -> closeWithin.accept(timeout));
  }

  /**
   * Closes relays, with the timeout of any component, and with a limit up to which they go on while
   * their messages are confirmed. The components that close later go on sending meanwhile.
   */
  public void closeRelays(String componentName, BiConsumer<Duration, Duration> closeWithin) {
    Duration timeout = componentTimeout();
    Duration limit = Collections.max(List.of(timeout, remainingTime().minus(TIME_AFTER_RELAYS)));
    closeComponent(componentName, limit, () -> closeWithin.accept(timeout, limit));
  }

  private Duration remainingTime() {
    return Duration.ofNanos(Math.max(0, TOTAL_TIMEOUT.toNanos() - spentNanos.get()));
  }

  private Duration componentTimeout() {
    return Durations.min(remainingTime().dividedBy(2), MAX_COMPONENT_CLOSE_TIMEOUT);
  }

  private void closeComponent(String componentName, Duration limit, Runnable close) {
    spentNanos.addAndGet(
        closeWithTimeout(componentName, limit.plus(COMPONENT_CLOSE_GRACE_PERIOD), close));
  }

  /**
   * Closes a part on another thread, and returns how many nanoseconds the caller has waited for
   * that.
   */
  private static long closeWithTimeout(String componentName, Duration timeout, Runnable close) {
    long begun = System.nanoTime();
    Thread closing = Threads.start("bowline-closing", close);
    Threads.runDespiteInterrupt(() -> Threads.join(closing, timeout));
    if (closing.isAlive()) {
      log.warn(
          "Bowline's {} did not close within {} ms, probably because the broker or the database is"
              + " away. The shutdown continues, and messages may be delivered again",
          componentName,
          timeout.toMillis());
    }
    return System.nanoTime() - begun;
  }
}
