// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.engine.Threads;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;

/**
 * Closes the relays if Spring waits too long for a job. Spring's default wait lasts until
 * Kubernetes kills the pod, and the lanes of a killed relay stand still until its leases end.
 * Thread-safe.
 */
public final class RelayCloseTimer extends PhasedLifecycle {
  /**
   * How long relays wait for a job if other instances can send its messages. That is less than the
   * 10 s that Docker grants, and leaves time to notice relays that have just closed.
   */
  private static final Duration MAX_WAIT_WITH_PEERS = Duration.ofSeconds(5);

  private final ConfigurableApplicationContext context;
  private final RunningRelays runningRelays;
  private final ShutdownTimeBudget shutdownTime;
  private final ScheduledExecutorService timer =
      Threads.newTimer("bowline-relay-close-timer", 1, Duration.ofSeconds(1));

  /** Ends the timer just before Spring stops the relays itself. */
  public static final class Cancellation extends PhasedLifecycle {
    private final Supplier<RelayCloseTimer> timer;

    /** Takes a supplier, since Spring would stop a dependent bean in the phase of the timer. */
    public Cancellation(Supplier<RelayCloseTimer> timer) {
      super(LifecyclePhases.RELAY_CLOSE_TIMER_CANCELLATION);
      this.timer = timer;
    }

    @Override
    void onStart() {}

    @Override
    void onStop() {
      timer.get().cancel();
    }
  }

  public RelayCloseTimer(
      ConfigurableApplicationContext context,
      ShutdownTimeBudget shutdownTime,
      RunningRelays runningRelays) {
    super(LifecyclePhases.RELAY_CLOSE_TIMER);
    this.context = context;
    this.shutdownTime = shutdownTime;
    this.runningRelays = runningRelays;
  }

  @Override
  void onStart() {}

  /** A context that is only stopped or paused is not about to be killed. */
  @Override
  synchronized void onStop() {
    if (context.isClosed() && !timer.isShutdown()) {
      List<SmartLifecycle> relays = findRelaysAndTheirCheck();
      runAfter(shutdownTime.remainingTimeForJobs(), () -> stopUnlessCancelled(relays));
      runAfter(MAX_WAIT_WITH_PEERS, () -> stopIfAllHavePeers(relays));
    }
  }

  private void runAfter(Duration delay, Runnable task) {
    var _ = timer.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
  }

  private void stopIfAllHavePeers(List<SmartLifecycle> relays) {
    if (runningRelays.allHavePeers()) {
      stopUnlessCancelled(relays);
    }
  }

  private List<SmartLifecycle> findRelaysAndTheirCheck() {
    return context.getBeansOfType(SmartLifecycle.class, false, false).values().stream()
        .filter(
            bean -> bean instanceof LateAppendCheck || bean.getPhase() == LifecyclePhases.RELAYS)
        .sorted(Comparator.comparingInt(SmartLifecycle::getPhase).reversed())
        .toList();
  }

  private synchronized void stopUnlessCancelled(List<SmartLifecycle> relays) {
    if (!timer.isShutdown()) {
      relays.stream().filter(SmartLifecycle::isRunning).forEach(SmartLifecycle::stop);
    }
  }

  /** Waits for relays that the timer is closing, since they still need broker and database. */
  private synchronized void cancel() {
    if (context.isClosed()) {
      timer.shutdownNow();
    }
  }
}
