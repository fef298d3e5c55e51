// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import org.apache.kafka.common.KafkaFuture;

/**
 * Combines look-ups of one kind into few requests. A look-up is sent at once if no request was sent
 * recently. Otherwise it joins the next one. Nothing is cached, so an answer is never older than
 * its look-up. The waiting keys are bounded by the callers, each of which waits for its answers
 * before it asks again. Thread-safe.
 *
 * @param <K> what is looked up, such as a topic
 * @param <V> the answer for one key
 */
public final class LookupBatcher<K, V> {
  /** How soon a request may follow the previous one. */
  public enum RequestPace {
    /**
     * The next request follows as soon as the previous one is answered, because a caller is
     * blocked.
     */
    PROMPT(1, Duration.ZERO, Duration.ofSeconds(1)),
    /**
     * The next request follows after eight times the duration of the previous one, which leaves a
     * slow connection to other kinds of request.
     */
    BACKGROUND(8, Duration.ZERO, Duration.ofSeconds(2)),
    /** As {@link #BACKGROUND}, and at most twice a second, for checks that never end. */
    PERIODIC(8, Duration.ofMillis(500), Duration.ofSeconds(2));

    private final int requestDurationMultiplier;
    private final Duration minInterval;

    /**
     * After this time the next request is sent even without an answer: a silent broker must not
     * hold up the other keys.
     */
    public final Duration maxInterval;

    RequestPace(int requestDurationMultiplier, Duration minInterval, Duration maxInterval) {
      this.requestDurationMultiplier = requestDurationMultiplier;
      this.minInterval = minInterval;
      this.maxInterval = maxInterval;
    }

    private long intervalNanos(long tookNanos) {
      return Math.min(
          maxInterval.toNanos(),
          Math.max(minInterval.toNanos(), requestDurationMultiplier * tookNanos));
    }
  }

  private final Function<Set<K>, Function<K, KafkaFuture<V>>> batchSender;
  private final RequestPace pace;
  private final LongSupplier nanoClock;
  private final ObjLongConsumer<Runnable> timer;
  private Map<K, CompletableFuture<V>> unsentLookups = new HashMap<>();

  private long lastRequestNumber;

  /** The earliest time for the next request. */
  private long nextRequestAtNanos;

  /** Whether the timer is set for {@link #nextRequestAtNanos}. */
  private boolean timerScheduled;

  /**
   * Creates a batcher for one kind of look-up.
   *
   * @param batchSender asks for these keys without waiting; each answer arrives or fails by itself
   * @param nanoClock as {@link System#nanoTime}
   * @param timer runs a task after so many nanoseconds
   */
  LookupBatcher(
      Function<Set<K>, Function<K, KafkaFuture<V>>> batchSender,
      RequestPace pace,
      LongSupplier nanoClock,
      ObjLongConsumer<Runnable> timer) {
    this.batchSender = batchSender;
    this.pace = pace;
    this.nanoClock = nanoClock;
    this.timer = timer;
    this.nextRequestAtNanos = nanoClock.getAsLong();
  }

  CompletableFuture<V> lookUp(K key) {
    return lookUpAll(List.of(key)).apply(key);
  }

  /** Returns the answer for each of these keys. Callers share answers, and must not change them. */
  Function<K, CompletableFuture<V>> lookUpAll(Collection<K> keys) {
    Map<K, CompletableFuture<V>> answers = new HashMap<>();
    synchronized (this) {
      for (K key : keys) {
        answers.put(key, unsentLookups.computeIfAbsent(key, _ -> new CompletableFuture<>()));
      }
    }
    sendIfDue();
    return key -> Objects.requireNonNull(answers.get(key));
  }

  private void sendIfDue() {
    Map<K, CompletableFuture<V>> batch;
    Runnable onAnswer;
    synchronized (this) {
      long now = nanoClock.getAsLong();
      if (unsentLookups.isEmpty()
          || (nextRequestAtNanos - now > 0 && tryScheduleSend(nextRequestAtNanos - now))) {
        return;
      }
      batch = unsentLookups;
      unsentLookups = new HashMap<>();
      nextRequestAtNanos = now + pace.maxInterval.toNanos();
      timerScheduled = false;
      long number = ++lastRequestNumber;
      onAnswer = () -> onAnswered(number, now);
    }
    sendBatch(batch, onAnswer);
  }

  /**
   * Sets the timer for the next request. Returns false after the transport was closed: the request
   * is then sent at once, and fails.
   */
  private boolean tryScheduleSend(long delayNanos) {
    try {
      if (!timerScheduled) {
        timer.accept(this::sendIfDue, delayNanos);
        timerScheduled = true;
      }
      return true;
    } catch (RejectedExecutionException _) {
      return false;
    }
  }

  /**
   * Sends one request for a batch of look-ups. The request counts as answered when the first key
   * has its result, since the other keys may be waiting for a broker that is down.
   */
  private void sendBatch(Map<K, CompletableFuture<V>> batch, Runnable onFirstAnswer) {
    var _ =
        CompletableFuture.anyOf(batch.values().toArray(CompletableFuture<?>[]::new))
            .whenComplete((_, _) -> onFirstAnswer.run());
    try {
      Function<K, KafkaFuture<V>> answers = batchSender.apply(batch.keySet());
      batch.forEach((key, answer) -> forwardResult(answers.apply(key), answer));
    } catch (RuntimeException e) {
      batch.values().forEach(answer -> answer.completeExceptionally(e));
    }
  }

  private static <V> void forwardResult(KafkaFuture<V> from, CompletableFuture<V> to) {
    var _ =
        from.whenComplete((answer, failure) -> {
          if (failure == null) {
            to.complete(answer);
          } else {
            to.completeExceptionally(KafkaAdminCalls.unwrapCause(failure));
          }
        });
  }

  private void onAnswered(long requestNumber, long sentAtNanos) {
    synchronized (this) {
      if (requestNumber == lastRequestNumber) {
        nextRequestAtNanos = sentAtNanos + pace.intervalNanos(nanoClock.getAsLong() - sentAtNanos);
        timerScheduled = false;
      }
    }
    sendIfDue();
  }
}
