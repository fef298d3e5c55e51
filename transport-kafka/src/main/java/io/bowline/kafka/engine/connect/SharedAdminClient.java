// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import io.bowline.engine.Threads;
import io.bowline.engine.ThrottledLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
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
public final class SharedAdminClient implements Supplier<Admin> {
  private static final Logger LOG = LoggerFactory.getLogger(SharedAdminClient.class);

  /** How often it is checked whether the admin client must be replaced. */
  private static final Duration HEALTH_CHECK_INTERVAL = Duration.ofSeconds(2);

  /** How long a replaced client stays open: closing fails calls that need a further request. */
  private static final Duration CLOSE_GRACE_PERIOD = Duration.ofSeconds(10);

  /** How long a client that was called may go without any response. */
  private static final Duration MAX_SILENCE = Duration.ofSeconds(4);

  private record ReplacedClient(Admin client, long closeAtNanos) {}

  /** Replaced clients that are still open: at most one for each check within the grace period. */
  private final List<ReplacedClient> replacedClients = new ArrayList<>();

  private final Supplier<Admin> clientFactory;
  private final KafkaClientSettings settings;
  private final ThrottledLog throttledLog = new ThrottledLog(LOG);
  private final ScheduledThreadPoolExecutor timer =
      Threads.newTimer("bowline-kafka-admin", 1, Duration.ofMinutes(1));
  private volatile Admin client;
  private volatile long lastAnswerNanos = System.nanoTime();

  /** Whether the client was called since the check that last saw a new response. */
  private volatile boolean calledSinceResponse;

  /**
   * The client's count of responses at the last check. Confined to the timer, as is {@code
   * silentSinceNanos}.
   */
  private double lastResponseCount;

  private long silentSinceNanos = System.nanoTime();

  /** Opens the first client, and throws if that fails. */
  public SharedAdminClient(Supplier<Admin> clientFactory, KafkaClientSettings settings) {
    this.clientFactory = clientFactory;
    this.settings = settings;
    client = clientFactory.get();
    timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(true);
    timer.setRejectedExecutionHandler(new ThreadPoolExecutor.AbortPolicy());
    var _ = Threads.repeat(timer, HEALTH_CHECK_INTERVAL, this::replaceClientIfBroken);
  }

  /**
   * Returns the current admin client. Callers must use it for one call only, since it may be
   * replaced.
   */
  @Override
  public Admin get() {
    calledSinceResponse = true;
    return client;
  }

  /** Notes that a broker has answered, and returns the answer. */
  <T> T recordAnswerTime(T answer) {
    lastAnswerNanos = System.nanoTime();
    return answer;
  }

  public boolean hasAnsweredWithin(Duration time) {
    return System.nanoTime() - lastAnswerNanos < time.toNanos();
  }

  /**
   * Runs a task that does not block after so many nanoseconds, even if this is closed meanwhile.
   *
   * @throws RejectedExecutionException if this is closed
   */
  void schedule(Runnable task, long delayNanos) {
    var _ = timer.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
  }

  private void replaceClientIfBroken() {
    closeReplacedClients(one -> System.nanoTime() - one.closeAtNanos >= 0);
    try {
      if (ClientMetrics.hasFailedLogin(client.metrics())) {
        replaceClient(clientFactory.get(), CLOSE_GRACE_PERIOD);
      } else if (isClientUnanswered() && !hasReplacedClients() && isAddressListening()) {
        // A broker may only be slow, so the calls of the old client get their whole time.
        replaceClient(clientFactory.get(), CLOSE_GRACE_PERIOD.plus(settings.adminCallTimeout()));
      }
    } catch (RuntimeException e) {
      throttledLog.warn("Replacing Kafka's admin client is retried: {}", e.toString());
    }
  }

  private boolean isClientUnanswered() {
    double count = ClientMetrics.countResponses(client.metrics());
    if (count != lastResponseCount) {
      lastResponseCount = count;
      calledSinceResponse = false;
    }
    if (!calledSinceResponse) {
      silentSinceNanos = System.nanoTime();
    }
    return System.nanoTime() - silentSinceNanos >= MAX_SILENCE.toNanos();
  }

  private boolean isAddressListening() {
    return settings.hosts().stream().anyMatch(SecurityProtocolProbe::isListening);
  }

  private synchronized boolean hasReplacedClients() {
    return !replacedClients.isEmpty();
  }

  private synchronized void replaceClient(Admin next, Duration grace) {
    if (timer.isShutdown()) {
      closeClient(next, Duration.ZERO);
    } else {
      replacedClients.add(new ReplacedClient(client, System.nanoTime() + grace.toNanos()));
      client = next;
      calledSinceResponse = false;
    }
  }

  private synchronized void closeReplacedClients(Predicate<ReplacedClient> shouldClose) {
    for (ReplacedClient one : replacedClients.stream().filter(shouldClose).toList()) {
      replacedClients.remove(one);
      closeClient(one.client, Duration.ZERO);
    }
  }

  /**
   * Closes all admin clients, and waits at most this long for unanswered calls of the current one.
   */
  public void close(Duration timeout) {
    synchronized (this) {
      timer.shutdown();
    }
    closeReplacedClients(_ -> true);
    closeClient(client, timeout);
  }

  private static void closeClient(Admin client, Duration timeout) {
    UninterruptibleCalls.runWithInterruptCleared(
        () -> client.close(timeout),
        e -> LOG.warn("Kafka's admin client failed to close: {}", e.toString()));
  }
}
