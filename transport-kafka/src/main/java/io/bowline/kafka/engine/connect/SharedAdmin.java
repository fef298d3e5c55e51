// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import io.bowline.engine.OncePerMinute;
import io.bowline.engine.Threads;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An admin client that the users of a transport share. It is replaced after a failed login or TLS
 * handshake, for two reasons. The client repeats that failure for every call until it next loads
 * its metadata, which can take five minutes. And only a new client reads secrets from {@code
 * config.providers} again. Thread-safe.
 */
public final class SharedAdmin implements Supplier<Admin> {
  private static final Logger LOG = LoggerFactory.getLogger(SharedAdmin.class);

  /** The interval of checks. */
  private static final Duration PERIOD = Duration.ofSeconds(2);

  /** How long a replaced client stays open: closing fails calls that need a further request. */
  private static final Duration GRACE = Duration.ofSeconds(10);

  private record Replaced(Admin client, long at) {}

  /** At most one for each check within the grace period. */
  private final Queue<Replaced> replaced = new ArrayDeque<>();

  private final Supplier<Admin> opener;
  private final OncePerMinute warnings = new OncePerMinute();
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(Threads.daemons("bowline-kafka-admin"));
  private volatile Admin client;
  private volatile long answeredAt = System.nanoTime();

  /** Opens the first client, and throws if that fails. */
  public SharedAdmin(Supplier<Admin> opener) {
    this.opener = opener;
    client = opener.get();
    var unused = Threads.repeat(timer, PERIOD, this::check);
  }

  /** The present client, for one call. */
  @Override
  public Admin get() {
    return client;
  }

  /** Notes that a broker has answered, and returns the answer. */
  <T> T noteAnswer(T answer) {
    answeredAt = System.nanoTime();
    return answer;
  }

  public boolean answeredWithin(Duration time) {
    return System.nanoTime() - answeredAt < time.toNanos();
  }

  /**
   * Runs a task that does not block after so many nanoseconds, even if this is closed meanwhile.
   *
   * @throws RejectedExecutionException if this is closed
   */
  void schedule(Runnable task, long nanos) {
    var unused = timer.schedule(task, nanos, TimeUnit.NANOSECONDS);
  }

  private void check() {
    closeReplaced(GRACE);
    try {
      if (ClientMetrics.showFailedLogin(client.metrics())) {
        replaceBy(opener.get());
      }
    } catch (RuntimeException e) {
      if (warnings.allows("replace")) {
        LOG.warn(
            "Replacing Kafka's admin client after a failed login is retried: {}", e.toString());
      }
    }
  }

  private synchronized void replaceBy(Admin next) {
    if (timer.isShutdown()) {
      closeClient(next, Duration.ZERO);
    } else {
      replaced.add(new Replaced(client, System.nanoTime()));
      client = next;
    }
  }

  private synchronized void closeReplaced(Duration age) {
    while (!replaced.isEmpty() && System.nanoTime() - replaced.element().at >= age.toNanos()) {
      closeClient(replaced.remove().client, Duration.ZERO);
    }
  }

  /** Waits at most so long for calls without an answer. */
  public void close(Duration atMost) {
    synchronized (this) {
      timer.shutdown();
    }
    closeReplaced(Duration.ZERO);
    closeClient(client, atMost);
  }

  private static void closeClient(Admin client, Duration atMost) {
    Uninterrupted.once(
        () -> client.close(atMost),
        e -> LOG.warn("Kafka's admin client failed to close: {}", e.toString()));
  }
}
