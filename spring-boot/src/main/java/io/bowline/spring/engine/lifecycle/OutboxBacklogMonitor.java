// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.engine.LastMeasurement;
import io.bowline.engine.Threads;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.Pending;
import io.bowline.outbox.engine.store.OutboxAgeMeters;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the age of an outbox's oldest message while this instance runs no relay for it, because the
 * relay is turned off or cannot start. Thread-safe.
 */
public final class OutboxBacklogMonitor {
  private static final Logger log = LoggerFactory.getLogger(OutboxBacklogMonitor.class);
  private static final Duration MAX_CHECK_INTERVAL = Duration.ofSeconds(10);

  private final OutboxStore outbox;
  private final String label;
  private final boolean relayOff;
  private final Duration maxUnsentMessageAge;
  private final Supplier<@Nullable MeterRegistry> meters;
  private volatile List<String> problems = List.of("the outbox has not been read yet");
  private Runnable stopAction = () -> {};

  public OutboxBacklogMonitor(
      OutboxStore outbox,
      String label,
      boolean relayOff,
      Duration maxUnsentMessageAge,
      Supplier<@Nullable MeterRegistry> meters) {
    if (relayOff && maxUnsentMessageAge.toMillis() <= 0) {
      throw new IllegalArgumentException(
          "bowline.outbox.relay.warn-after must be at least 1ms, but it was "
              + maxUnsentMessageAge);
    }
    this.outbox = outbox;
    this.label = label;
    this.relayOff = relayOff;
    this.maxUnsentMessageAge = maxUnsentMessageAge;
    this.meters = meters;
  }

  public boolean isRelayOff() {
    return relayOff;
  }

  /** What the last check found while the relay is turned off; empty if no message was late. */
  public List<String> problems() {
    return problems;
  }

  /** A relay that cannot start reports that itself, so then only the metrics need the checks. */
  synchronized void watchUntil(BooleanSupplier relayRuns) {
    MeterRegistry registry = meters.get();
    if (relayRuns.getAsBoolean() || (registry == null && !relayOff)) {
      return;
    }
    var count = new LastMeasurement<>(new Pending(0, Duration.ZERO, 0), System::nanoTime);
    OutboxAgeMeters gauges = new OutboxAgeMeters(registry, label, count);
    ScheduledExecutorService timer =
        Threads.newTimer("bowline-outbox-backlog", 1, MAX_CHECK_INTERVAL);
    Runnable stop =
        () -> {
          timer.shutdown();
          gauges.close();
        };
    stopAction = stop;
    Duration interval =
        relayOff && maxUnsentMessageAge.compareTo(MAX_CHECK_INTERVAL) < 0
            ? maxUnsentMessageAge
            : MAX_CHECK_INTERVAL;
    Runnable check = () -> checkBacklog(count);
    var _ =
        Threads.repeat(
            timer, Duration.ZERO, interval, () -> (relayRuns.getAsBoolean() ? stop : check).run());
  }

  synchronized void stop() {
    stopAction.run();
  }

  private void checkBacklog(LastMeasurement<Pending> count) {
    List<String> found = findProblems(count);
    if (relayOff && !found.equals(problems)) {
      found.forEach(problem -> log.warn("Outbox {}: {}", label, problem));
    }
    problems = found;
  }

  private List<String> findProblems(LastMeasurement<Pending> count) {
    try {
      Pending first = outbox.pending(1);
      boolean late = first.oldest().compareTo(maxUnsentMessageAge) >= 0;
      count.set(first);
      return late
          ? List.of(
              "a message has waited longer than bowline.outbox.relay.warn-after, and this instance"
                  + " has no relay. Check that a healthy instance has"
                  + " bowline.outbox.relay.enabled=true")
          : List.of();
    } catch (RuntimeException failure) {
      return List.of("the outbox cannot be read: " + failure.getMessage());
    }
  }
}
