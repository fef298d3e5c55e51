// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.KafkaFuture;
import org.jspecify.annotations.Nullable;

/**
 * Queries the broker while answers are missing: a producer that was logged in once does not report
 * that its login is refused now, and retries until its messages expire. Used by one thread.
 */
public final class LoginRefusalDetector {
  /** A detector that never queries the broker. */
  public static final LoginRefusalDetector NONE =
      new LoginRefusalDetector(() -> KafkaFuture.completedFuture(null));

  /**
   * How long an answer may be missing before the broker is queried, and the interval of queries.
   */
  private static final long QUERY_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final Duration QUERY_TIMEOUT = Duration.ofNanos(QUERY_INTERVAL_NANOS);

  /** The pause after a failed query: 100 ms. */
  private static final long RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Supplier<KafkaFuture<?>> brokerQuery;
  private final AtomicBoolean queryInFlight = new AtomicBoolean();
  private long lastQueryNanos = System.nanoTime() - QUERY_INTERVAL_NANOS;

  /**
   * Creates a detector that checks the login with this request.
   *
   * @param brokerQuery a short request to the broker, over another connection with the same login
   */
  public LoginRefusalDetector(Supplier<KafkaFuture<?>> brokerQuery) {
    this.brokerQuery = brokerQuery;
  }

  /** Whether a send has waited so long for its answer that the broker should be queried. */
  public static boolean isSuspicious(long sendAgeNanos) {
    return sendAgeNanos > QUERY_INTERVAL_NANOS;
  }

  /**
   * Queries the broker, unless a query is running or began recently. Returns whether it does.
   *
   * @param onQueryEnded receives the failure, or null if the broker has answered
   */
  public boolean queryIfDue(long now, Consumer<@Nullable Throwable> onQueryEnded) {
    if (now - lastQueryNanos < QUERY_INTERVAL_NANOS || !queryInFlight.compareAndSet(false, true)) {
      return false;
    }
    lastQueryNanos = now;
    var _ =
        brokerQuery
            .get()
            .whenComplete((_, trouble) -> {
              queryInFlight.set(false);
              onQueryEnded.accept(trouble == null ? null : KafkaAdminCalls.unwrapCause(trouble));
            });
    return true;
  }

  /** Waits until the broker answers, even with a refusal, or until this is cancelled. */
  public void awaitBrokerReachable(BooleanSupplier cancelled) {
    while (!cancelled.getAsBoolean() && !tryQueryBroker()) {
      LockSupport.parkNanos(RETRY_DELAY_NANOS);
    }
  }

  private boolean tryQueryBroker() {
    try {
      KafkaAdminCalls.await(brokerQuery.get(), QUERY_TIMEOUT, "Asking for the brokers");
      return true;
    } catch (TransportException e) {
      return e.verdict() == Verdict.REFUSED || Thread.currentThread().isInterrupted();
    }
  }
}
