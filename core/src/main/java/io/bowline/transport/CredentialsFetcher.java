// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.engine.Threads;
import io.bowline.engine.ThrottledLog;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Shields transports from the user's supplier of credentials, which may be slow or fail. It runs on
 * a thread of its own, and connections that are opened at the same time share one call.
 * Thread-safe.
 */
final class CredentialsFetcher {

  /** How long a call is awaited if there are earlier credentials to use instead. */
  private static final Duration MAX_WAIT_BEFORE_FALLBACK = Duration.ofSeconds(2);

  private final Supplier<Credentials> supplier;
  private final String brokerDescription;
  private final ThrottledLog throttledLog = new ThrottledLog(CredentialsFetcher.class);
  private volatile @Nullable Credentials lastCredentials;
  private @Nullable SupplierCall latestSupplierCall;

  private record SupplierCall(Future<Credentials> result, long startedNanos) {}

  CredentialsFetcher(Supplier<Credentials> supplier, String brokerDescription) {
    this.supplier = Objects.requireNonNull(supplier, "The supplier of credentials is null");
    this.brokerDescription = brokerDescription;
  }

  /**
   * Asks the user's supplier for credentials, and returns the previous ones if it fails or is too
   * slow.
   */
  Credentials fetchOrReuseLast(Duration connectTimeout) {
    Duration longest = lastCredentials == null ? connectTimeout : MAX_WAIT_BEFORE_FALLBACK;
    SupplierCall running = joinOrStartCall();
    // The wait counts from the start of the call, so that a supplier that hangs delays only the
    // first callers.
    long left = longest.toNanos() - (System.nanoTime() - running.startedNanos);
    try {
      return running.result.get(left, TimeUnit.NANOSECONDS);
    } catch (ExecutionException failed) {
      return fallBackToLastCredentials("failed", failed.getCause());
    } catch (TimeoutException _) {
      return fallBackToLastCredentials("did not answer within " + longest.toMillis() + " ms", null);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return fallBackToLastCredentials("had not answered when the thread was interrupted", null);
    }
  }

  /** The supplier's last answer, without asking it again. */
  Optional<Credentials> lastCredentials() {
    return Optional.ofNullable(lastCredentials);
  }

  private synchronized SupplierCall joinOrStartCall() {
    if (latestSupplierCall == null || latestSupplierCall.result.isDone()) {
      FutureTask<Credentials> task = new FutureTask<>(this::askSupplier);
      Threads.start("bowline-credentials", task);
      latestSupplierCall = new SupplierCall(task, System.nanoTime());
    }
    return latestSupplierCall;
  }

  private Credentials askSupplier() {
    Credentials answer = Objects.requireNonNull(supplier.get(), "The supplier returned null");
    lastCredentials = answer;
    return answer;
  }

  private Credentials fallBackToLastCredentials(String supplierProblem, @Nullable Throwable cause) {
    String problem = "The supplier of credentials for " + brokerDescription + " " + supplierProblem;
    Credentials earlier = lastCredentials;
    if (earlier == null) {
      throw new TransportException(
          Verdict.NOT_STORED,
          problem + ", so there is no login. Check where it reads them from",
          cause);
    }
    throttledLog.warnFor(
        supplierProblem, "{}. Its last answer is used instead: {}", problem, earlier, cause);
    return earlier;
  }
}
