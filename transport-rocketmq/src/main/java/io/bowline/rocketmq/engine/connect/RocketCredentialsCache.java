// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import io.bowline.engine.Durations;
import io.bowline.transport.Credentials;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The credentials that sign requests. RocketMQ checks each request, so supplied ones are cached.
 * They are renewed each minute, halfway to their expiry, and after a refusal. Thread-safe.
 */
public final class RocketCredentialsCache {
  private static final Duration MAX_RENEWAL_INTERVAL = Duration.ofMinutes(1);

  /** The supplier is asked at most once in this time. */
  private static final Duration MIN_RENEWAL_INTERVAL = Duration.ofSeconds(1);

  private final @Nullable Supplier<Credentials> supplier;
  private final RocketExecutors workers;
  private volatile @Nullable Credentials cachedCredentials;
  private volatile long suppliedAtNanos;
  private volatile long renewAtNanos;
  private CompletableFuture<Void> renewal = CompletableFuture.completedFuture(null);

  RocketCredentialsCache(RocketSettings settings, RocketExecutors workers) {
    this.workers = workers;
    supplier = settings.suppliedCredentials().orElse(null);
    if (supplier == null) {
      cachedCredentials = settings.fixedCredentials().orElse(null);
    } else {
      cacheCredentials(supplier.get());
    }
  }

  /** Whether credentials that are refused might be replaced later. */
  public boolean isRenewable() {
    return supplier != null;
  }

  /**
   * Returns the cached credentials, or null without a login. Starts a renewal that is due, but
   * never waits.
   */
  public @Nullable Credentials currentCredentials() {
    if (supplier != null && System.nanoTime() - renewAtNanos >= 0) {
      var _ = startRenewal(supplier);
    }
    return cachedCredentials;
  }

  /**
   * Asks the supplier for new credentials after these were refused, unless they are replaced
   * already. Completes with whether different ones are now available.
   */
  public CompletableFuture<Boolean> renewRefusedCredentials(@Nullable Credentials refused) {
    if (supplier == null || !Objects.equals(refused, cachedCredentials)) {
      return CompletableFuture.completedFuture(supplier != null);
    }
    return startRenewal(supplier).handle((_, _) -> !Objects.equals(refused, cachedCredentials));
  }

  /** Waits for new credentials from the supplier, unless it has just been asked. */
  public void renewAndWait() {
    if (System.nanoTime() - suppliedAtNanos >= MIN_RENEWAL_INTERVAL.toNanos()) {
      renewRefusedCredentials(cachedCredentials).join();
    }
  }

  private synchronized CompletableFuture<Void> startRenewal(
      Supplier<Credentials> credentialsSupplier) {
    if (renewal.isDone()) {
      long delay = suppliedAtNanos + MIN_RENEWAL_INTERVAL.toNanos() - System.nanoTime();
      renewal =
          CompletableFuture.runAsync(
              () -> cacheCredentials(credentialsSupplier.get()),
              workers.delayedBlockingExecutor(delay));
    }
    return renewal;
  }

  private void cacheCredentials(Credentials supplied) {
    Duration half =
        supplied
            .expiry()
            .map(end -> Duration.between(Instant.now(), end).dividedBy(2))
            .orElse(MAX_RENEWAL_INTERVAL);
    cachedCredentials = supplied;
    suppliedAtNanos = System.nanoTime();
    renewAtNanos =
        suppliedAtNanos
            + (half.isNegative() ? 0 : Durations.min(half, MAX_RENEWAL_INTERVAL).toNanos());
  }
}
