// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.engine.Threads;
import io.bowline.outbox.OutboxStore;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks, in an instance without a relay, that other instances send the messages. Thread-safe. */
public final class OutboxBacklogMonitor {
  private static final Logger log = LoggerFactory.getLogger(OutboxBacklogMonitor.class);
  private static final Duration MAX_CHECK_INTERVAL = Duration.ofSeconds(10);

  private final OutboxStore outbox;
  private final Duration maxUnsentMessageAge;
  private volatile List<String> problems = List.of("the outbox has not been read yet");
  private @Nullable ScheduledExecutorService timer;

  public OutboxBacklogMonitor(OutboxStore outbox, Duration maxUnsentMessageAge) {
    if (maxUnsentMessageAge.toMillis() <= 0) {
      throw new IllegalArgumentException(
          "bowline.outbox.relay.warn-after must be at least 1ms, but it was "
              + maxUnsentMessageAge);
    }
    this.outbox = outbox;
    this.maxUnsentMessageAge = maxUnsentMessageAge;
  }

  /** What the last check found; empty if no message was late. */
  public List<String> problems() {
    return problems;
  }

  synchronized void start() {
    ScheduledExecutorService started =
        Threads.newTimer("bowline-outbox-backlog", 1, MAX_CHECK_INTERVAL);
    timer = started;

    Duration interval =
        maxUnsentMessageAge.compareTo(MAX_CHECK_INTERVAL) < 0
            ? maxUnsentMessageAge
            : MAX_CHECK_INTERVAL;
    var unused = Threads.repeat(started, Duration.ZERO, interval, this::checkBacklog);
  }

  synchronized void stop() {
    if (timer != null) {
      timer.shutdown();
    }
  }

  private void checkBacklog() {
    List<String> found = findProblems();
    if (!found.equals(problems)) {
      found.forEach(problem -> log.warn("Outbox {}: {}", outbox.name(), problem));
    }
    problems = found;
  }

  private List<String> findProblems() {
    try {
      if (outbox.pending(1).oldest().compareTo(maxUnsentMessageAge) < 0) {
        return List.of();
      }
      return List.of(
          "a message has waited longer than bowline.outbox.relay.warn-after, and this instance has"
              + " no relay. Check that a healthy instance has bowline.outbox.relay.enabled=true");
    } catch (RuntimeException failure) {
      return List.of("the outbox cannot be read: " + failure.getMessage());
    }
  }
}
