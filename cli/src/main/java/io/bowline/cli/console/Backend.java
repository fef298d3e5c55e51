// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.engine.BoundedMap;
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
final class Backend implements AutoCloseable {
  private static final int THREAD_COUNT = 4;
  private static final int MAX_ANSWERS = 256;

  /** How long an expired answer is still shown while its query runs again: 1 min. */
  private static final Duration MAX_STALENESS = Duration.ofMinutes(1);

  private final String name;
  private final ExecutorService threads =
      Threads.newPool("bowline-console-read", THREAD_COUNT, MAX_STALENESS);
  private final Map<Object, Question<?>> questionsByKey = new BoundedMap<>(MAX_ANSWERS);
  private final Semaphore queryPermits = new Semaphore(MAX_ANSWERS);

  /** Exactly one of value and failure is set. */
  record Answer<T>(@Nullable T value, @Nullable Throwable failure, Instant answeredAt) {
    /** Runs the work, and then releases a permit that the caller has acquired. Never fails. */
    static <T> CompletableFuture<Answer<T>> computeAsync(
        Supplier<T> work, Executor threads, Semaphore permits) {
      return CompletableFuture.supplyAsync(work, threads)
          .handle(
              (value, failure) -> {
                permits.release();
                return new Answer<>(
                    value, failure == null ? null : failure.getCause(), Instant.now());
              });
    }
  }

  /**
   * The state of a question.
   *
   * @param earlierAnswer the answer before the newest request, if it may still be shown
   */
  record Question<T>(
      CompletableFuture<Answer<T>> newestAnswer,
      Instant askedAt,
      @Nullable Answer<T> earlierAnswer) {}

  Backend(String name) {
    this.name = name;
  }

  /** The address, without secrets. */
  String name() {
    return name;
  }

  /**
   * Starts a query, unless it is already running or its last answer has not expired.
   *
   * @param key equal for equal questions, and for no others
   * @param cacheTime how long an answer is reused at least
   */
  synchronized <T> Question<T> queryUnlessCached(
      Object key, Duration cacheTime, Supplier<T> question) {
    @SuppressWarnings("unchecked") // equal questions have equal types
    Question<T> known = (Question<T>) questionsByKey.get(key);
    Instant now = Instant.now();
    Answer<T> last = known == null ? null : known.newestAnswer.getNow(null);
    if (known != null
        && (last == null || expiryTime(known.askedAt, last, cacheTime).isAfter(now))) {
      return known;
    }
    if (!queryPermits.tryAcquire()) {
      throw new Refusal(503, "Too many questions wait for %s. Try again later.".formatted(name));
    }
    CompletableFuture<Answer<T>> newest = Answer.computeAsync(question, threads, queryPermits);
    boolean recent =
        known != null
            && last != null
            && expiryTime(known.askedAt, last, cacheTime).plus(MAX_STALENESS).isAfter(now);
    Question<T> asked = new Question<>(newest, now, recent ? last : null);
    questionsByKey.put(key, asked);
    return asked;
  }

  /**
   * Returns when a cached answer expires. Twice the duration of its query is added, so that an open
   * page does not repeat a slow query without pause.
   */
  private static Instant expiryTime(Instant asked, Answer<?> answer, Duration cacheTime) {
    Duration took =
        answer.failure == null ? Duration.between(asked, answer.answeredAt) : Duration.ZERO;
    return answer.answeredAt.plus(cacheTime).plus(took.multipliedBy(2));
  }

  /** Drops all answers, after a change. */
  synchronized void clearCache() {
    questionsByKey.clear();
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
