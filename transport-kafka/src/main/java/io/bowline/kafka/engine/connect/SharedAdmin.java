// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import io.bowline.engine.OncePerMinute;
import io.bowline.engine.Threads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An admin client that the users of a transport share. It is replaced in two cases. Thread-safe.
 *
 * <p>After a failed login or TLS handshake, the client repeats that failure for every call until it
 * next loads its metadata, which can take five minutes. And only a new client reads secrets from
 * {@code config.providers} again.
 *
 * <p>If no broker that the client knows answers although the address accepts connections, the
 * brokers may have moved. A new client asks the address for them.
 */
public final class SharedAdmin implements Supplier<Admin> {
  private static final Logger LOG = LoggerFactory.getLogger(SharedAdmin.class);

  /** How often it is checked whether the admin client must be replaced. */
  private static final Duration PERIOD = Duration.ofSeconds(2);

  /** How long a replaced client stays open: closing fails calls that need a further request. */
  private static final Duration GRACE = Duration.ofSeconds(10);

  /** How long a client that was called may go without any response. */
  private static final Duration SILENCE = Duration.ofSeconds(4);

  private record Replaced(Admin client, long closeAt) {}

  /** Replaced clients that are still open: at most one for each check within the grace period. */
  private final List<Replaced> replaced = new ArrayList<>();

  private final Supplier<Admin> opener;
  private final SafeSettings settings;
  private final OncePerMinute warnings = new OncePerMinute();
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(Threads.daemons("bowline-kafka-admin"));
  private volatile Admin client;
  private volatile long answeredAt = System.nanoTime();

  /** Whether the client was called since the check that last saw a new response. */
  private volatile boolean called;

  /**
   * The client's count of responses at the last check. Confined to the timer, as is {@code
   * silentSinceNanos}.
   */
  private double responses;

  private long silentSince = System.nanoTime();

  /** Opens the first client, and throws if that fails. */
  public SharedAdmin(Supplier<Admin> opener, SafeSettings settings) {
    this.opener = opener;
    this.settings = settings;
    client = opener.get();
    var unused = Threads.repeat(timer, PERIOD, this::check);
  }

  /** The present client, for one call. */
  @Override
  public Admin get() {
    called = true;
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
    closeReplaced(one -> System.nanoTime() - one.closeAt >= 0);
    try {
      if (ClientMetrics.showFailedLogin(client.metrics())) {
        replaceBy(opener.get(), GRACE);
      } else if (isSilent() && !hasReplaced() && isAddressListening()) {
        // A broker may only be slow, so the calls of the old client get their whole time.
        replaceBy(opener.get(), GRACE.plus(settings.adminCallTimeout()));
      }
    } catch (RuntimeException e) {
      if (warnings.allows("replace")) {
        LOG.warn("Replacing Kafka's admin client is retried: {}", e.toString());
      }
    }
  }

  private boolean isSilent() {
    double count = ClientMetrics.responses(client.metrics());
    if (count != responses) {
      responses = count;
      called = false;
    }
    if (!called) {
      silentSince = System.nanoTime();
    }
    return System.nanoTime() - silentSince >= SILENCE.toNanos();
  }

  private boolean isAddressListening() {
    return settings.hosts().stream().anyMatch(SecurityProbe::isListening);
  }

  private synchronized boolean hasReplaced() {
    return !replaced.isEmpty();
  }

  private synchronized void replaceBy(Admin next, Duration grace) {
    if (timer.isShutdown()) {
      closeClient(next, Duration.ZERO);
    } else {
      replaced.add(new Replaced(client, System.nanoTime() + grace.toNanos()));
      client = next;
      called = false;
    }
  }

  private synchronized void closeReplaced(Predicate<Replaced> due) {
    for (Replaced one : replaced.stream().filter(due).toList()) {
      replaced.remove(one);
      closeClient(one.client, Duration.ZERO);
    }
  }

  /**
   * Closes all admin clients, and waits at most this long for unanswered calls of the current one.
   */
  public void close(Duration atMost) {
    synchronized (this) {
      timer.shutdown();
    }
    closeReplaced(all -> true);
    closeClient(client, atMost);
  }

  private static void closeClient(Admin client, Duration atMost) {
    Uninterrupted.once(
        () -> client.close(atMost),
        e -> LOG.warn("Kafka's admin client failed to close: {}", e.toString()));
  }
}
