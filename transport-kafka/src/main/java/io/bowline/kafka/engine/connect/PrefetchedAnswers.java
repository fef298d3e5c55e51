// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.AuthorizationException;

/**
 * The answers to one kind of look-up, which was made for many keys together. A missing permission
 * counts as an answer. A key with any other failure, or whose answer was late, has none: the caller
 * asks for it alone, and so gets the retries and the error of a single call. Immutable.
 *
 * @param <K> what was looked up, such as a topic
 * @param <V> the answer for one key
 */
public final class PrefetchedAnswers<K, V> {
  private static final int MAX_KEYS_PER_REQUEST = 1_000;

  /**
   * A request gets this part of the request timeout, so that a silent broker delays the error of
   * the single call only a little.
   */
  private static final int TIMEOUT_DIVISOR = 4;

  private final Map<K, Future<V>> answers = new HashMap<>();
  private final Map<K, V> values = new HashMap<>();

  private PrefetchedAnswers() {}

  public static <K, V> PrefetchedAnswers<K, V> none() {
    return new PrefetchedAnswers<>();
  }

  /**
   * Asks for these keys, and waits for the answers. It stops at the first request that is not
   * answered in time, and at an interrupt, whose flag stays set.
   */
  public static <K, V> PrefetchedAnswers<K, V> fetch(
      Collection<K> keys,
      Duration requestTimeout,
      Function<List<K>, Function<K, ? extends Future<V>>> request) {
    PrefetchedAnswers<K, V> fetched = none();
    List<K> all = List.copyOf(keys);
    boolean inTime = true;
    for (int from = 0; inTime && from < all.size(); from += MAX_KEYS_PER_REQUEST) {
      List<K> some = all.subList(from, Math.min(all.size(), from + MAX_KEYS_PER_REQUEST));
      long deadline = System.nanoTime() + requestTimeout.toNanos() / TIMEOUT_DIVISOR;
      Function<K, ? extends Future<V>> pending = request.apply(some);
      for (K key : some) {
        inTime &= fetched.awaitAnswer(key, pending.apply(key), deadline);
      }
    }
    return fetched;
  }

  private boolean awaitAnswer(K key, Future<V> answer, long deadlineNanos) {
    try {
      values.put(key, answer.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS));
      answers.put(key, answer);
      return true;
    } catch (ExecutionException failed) {
      if (failed.getCause() instanceof AuthorizationException) {
        answers.put(key, answer);
      }
      return true;
    } catch (TimeoutException _) {
      return false;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Returns the answer for a key, or sends this request if there is none. */
  public Future<V> getOrAsk(K key, Supplier<? extends Future<V>> request) {
    Future<V> answer = answers.get(key);
    return answer == null ? request.get() : answer;
  }

  /** Whether a key has a value, or its permission is missing. */
  public boolean hasAnswer(K key) {
    return answers.containsKey(key);
  }

  /** The value of a key; empty if it has no answer, or if the permission is missing. */
  public Optional<V> valueOf(K key) {
    return Optional.ofNullable(values.get(key));
  }

  /** The values of these keys; empty unless each has one. */
  public Optional<Map<K, V>> valuesOf(Collection<K> keys) {
    Map<K, V> found = new HashMap<>();
    keys.forEach(key -> valueOf(key).ifPresent(value -> found.put(key, value)));
    return found.size() == keys.size() ? Optional.of(found) : Optional.empty();
  }
}
