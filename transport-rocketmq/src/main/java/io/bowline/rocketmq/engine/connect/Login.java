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
public final class Login {
  private static final Duration LONGEST_USE = Duration.ofMinutes(1);

  /** The supplier is asked at most once in this time. */
  private static final Duration SHORTEST_USE = Duration.ofSeconds(1);

  private final @Nullable Supplier<Credentials> supplier;
  private final Workers workers;
  private volatile @Nullable Credentials current;
  private volatile long suppliedAt;
  private volatile long renewAt;
  private CompletableFuture<Void> renewal = CompletableFuture.completedFuture(null);

  Login(RocketSettings settings, Workers workers) {
    this.workers = workers;
    supplier = settings.suppliedCredentials().orElse(null);
    if (supplier == null) {
      current = settings.fixedCredentials().orElse(null);
    } else {
      use(supplier.get());
    }
  }

  /** Whether credentials that are refused may be replaced later. */
  public boolean isRenewable() {
    return supplier != null;
  }

  /**
   * Returns the cached credentials, or null without a login. Starts a renewal that is due, but
   * never waits.
   */
  public @Nullable Credentials current() {
    if (supplier != null && System.nanoTime() - renewAt >= 0) {
      var unused = renew(supplier);
    }
    return current;
  }

  /** Completes with whether there are other credentials than these refused ones. */
  public CompletableFuture<Boolean> replace(@Nullable Credentials refused) {
    if (supplier == null || !Objects.equals(refused, current)) {
      return CompletableFuture.completedFuture(supplier != null);
    }
    return renew(supplier).handle((done, failure) -> !Objects.equals(refused, current));
  }

  /** Waits for new credentials from the supplier, unless it has just been asked. */
  public void update() {
    if (System.nanoTime() - suppliedAt >= SHORTEST_USE.toNanos()) {
      replace(current).join();
    }
  }

  private synchronized CompletableFuture<Void> renew(Supplier<Credentials> from) {
    if (renewal.isDone()) {
      long delay = suppliedAt + SHORTEST_USE.toNanos() - System.nanoTime();
      renewal = CompletableFuture.runAsync(() -> use(from.get()), workers.blockingAfter(delay));
    }
    return renewal;
  }

  private void use(Credentials supplied) {
    Duration half =
        supplied
            .expiry()
            .map(end -> Duration.between(Instant.now(), end).dividedBy(2))
            .orElse(LONGEST_USE);
    current = supplied;
    suppliedAt = System.nanoTime();
    renewAt = suppliedAt + (half.isNegative() ? 0 : Durations.min(half, LONGEST_USE).toNanos());
  }
}
