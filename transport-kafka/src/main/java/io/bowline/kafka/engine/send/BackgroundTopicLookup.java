// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.kafka.engine.connect.KafkaErrorClassifier;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;

/**
 * Looks for a topic that a producer does not find. The client would block each send to it for
 * {@code max.block.ms}, and with it the caller's sends to other topics. Thread-safe.
 */
final class BackgroundTopicLookup {
  /** How long after a failed lookup the sends to the topic fail at once. */
  private static final long FAILURE_CACHE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private record LookupFailure(Throwable cause, long atNanos) {}

  private final KafkaProducerSession client;
  private final String topic;
  private final Executor executor;
  private final AtomicBoolean running = new AtomicBoolean();
  private volatile @Nullable LookupFailure lastFailure;

  BackgroundTopicLookup(KafkaProducerSession client, String topic, Executor executor) {
    this.client = client;
    this.topic = topic;
    this.executor = executor;
  }

  /** Whether the client throws this while it waits for the partitions of a topic. */
  static boolean isLookupFailure(Throwable thrown) {
    return thrown.getClass() == TimeoutException.class
        || thrown instanceof TopicAuthorizationException;
  }

  /** Why a send at this time would fail; null if no recent lookup failed. */
  @Nullable Throwable recentFailure(long nowNanos) {
    LookupFailure failure = lastFailure;
    return failure != null && nowNanos - failure.atNanos < FAILURE_CACHE_NANOS
        ? failure.cause
        : null;
  }

  /** Starts a lookup, unless one is running. */
  void start() {
    if (running.compareAndSet(false, true)) {
      executor.execute(this::lookUpPartitions);
    }
  }

  void clearFailure() {
    lastFailure = null;
  }

  private void lookUpPartitions() {
    try {
      client.producer().partitionsFor(topic);
      clearFailure();
    } catch (RuntimeException e) {
      lastFailure = isLookupFailure(e) ? new LookupFailure(e, client.nowNanos()) : null;
      if (KafkaErrorClassifier.isFatalForProducer(e)) {
        client.retireAndDispose(e); // the client throws a refused login only once
      }
    } finally {
      running.set(false);
    }
  }
}
