// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.engine.BoundedMap;
import io.bowline.engine.Durations;
import io.bowline.engine.Threads;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Queries a broker or a store on threads of its own and caches the answers, so that a slow backend
 * delays no page for long, and no other backend. Thread-safe.
 */
final class AsyncQueryCache implements AutoCloseable {
  private static final int THREAD_COUNT = 4;
  private static final int MAX_CACHED_ANSWERS = 256;

  /** How long an expired answer is still shown while its query runs again: 1 min. */
  private static final Duration MAX_STALENESS = Duration.ofMinutes(1);

  /** The wait after which a page says that a backend has not answered: 15 s. */
  static final Duration SLOW_BACKEND_THRESHOLD = Duration.ofSeconds(15);

  private final String displayAddress;
  private final ExecutorService threads =
      Threads.newPool("bowline-console-read", THREAD_COUNT, MAX_STALENESS);
  private final Map<Object, CachedQuery<?>> cachedQueriesByKey =
      new BoundedMap<>(MAX_CACHED_ANSWERS);
  private final Semaphore queryPermits = new Semaphore(MAX_CACHED_ANSWERS);

  /** The result of a query. Exactly one of value and failure is set. */
  record Answer<T>(@Nullable T value, @Nullable Throwable failure, Instant answeredAt) {
    /**
     * Runs the work in the background, and then releases a permit that the caller has acquired. The
     * future never fails: an exception becomes part of the answer.
     */
    static <T> CompletableFuture<Answer<T>> computeAsync(
        Supplier<T> work, Executor threads, Semaphore permits) {
      return CompletableFuture.supplyAsync(work, threads)
          .handle((value, failure) -> {
            permits.release();
            return new Answer<>(value, failure == null ? null : failure.getCause(), Instant.now());
          });
    }
  }

  /**
   * A cached query, which may still be running.
   *
   * @param earlierAnswer the answer before the newest request, if it may still be shown
   * @param overdueAt when the request has taken so much longer than the earlier one that the
   *     backend probably hangs. The earlier answer must not stand in for it from then on
   */
  record CachedQuery<T>(
      CompletableFuture<Answer<T>> newestAnswer,
      Instant askedAt,
      @Nullable Answer<T> earlierAnswer,
      Instant overdueAt) {}

  AsyncQueryCache(String displayAddress) {
    this.displayAddress = displayAddress;
  }

  /** The address of the queried broker or store, without secrets. */
  String displayAddress() {
    return displayAddress;
  }

  /**
   * Starts a query, unless it is already running or its last answer has not expired.
   *
   * @param cacheKey equal for equal queries, and for no others
   * @param cacheTime how long an answer is reused at least
   */
  synchronized <T> CachedQuery<T> queryUnlessCached(
      Object cacheKey, Duration cacheTime, Supplier<T> query) {
    @SuppressWarnings("unchecked") // equal cache keys have equal result types
    CachedQuery<T> known = (CachedQuery<T>) cachedQueriesByKey.get(cacheKey);
    Instant now = Instant.now();
    Answer<T> last = known == null ? null : known.newestAnswer.getNow(null);
    if (known != null
        && (last == null || expiryTime(known.askedAt, last, cacheTime).isAfter(now))) {
      return known;
    }
    if (!queryPermits.tryAcquire()) {
      throw new Refusal(
          503, "Too many questions wait for %s. Try again later.".formatted(displayAddress));
    }
    CompletableFuture<Answer<T>> newest = Answer.computeAsync(query, threads, queryPermits);
    boolean recent =
        known != null
            && last != null
            && expiryTime(known.askedAt, last, cacheTime).plus(MAX_STALENESS).isAfter(now);
    Duration usual =
        known == null || last == null
            ? Duration.ZERO
            : Duration.between(known.askedAt, last.answeredAt);
    CachedQuery<T> asked =
        new CachedQuery<>(
            newest, now, recent ? last : null, now.plus(usual).plus(SLOW_BACKEND_THRESHOLD));
    cachedQueriesByKey.put(cacheKey, asked);
    return asked;
  }

  /**
   * Returns when a cached answer expires. Twice the duration of its query is added, up to 1 min, so
   * that an open page does not repeat a slow query without pause.
   */
  private static Instant expiryTime(Instant askedAt, Answer<?> answer, Duration cacheTime) {
    Duration took =
        answer.failure == null ? Duration.between(askedAt, answer.answeredAt) : Duration.ZERO;
    return answer
        .answeredAt
        .plus(cacheTime)
        .plus(Durations.min(took.multipliedBy(2), MAX_STALENESS));
  }

  /** Drops all cached answers, so that the pages show the effect of an operator's change. */
  synchronized void clearCache() {
    cachedQueriesByKey.clear();
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
