// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.kafka.engine.connect.KafkaVerdicts;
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
final class TopicLookup {
  /** How long after a failed lookup the sends to the topic fail at once. */
  private static final long VALID_NANOS = TimeUnit.SECONDS.toNanos(1);

  private record Failure(Throwable seen, long at) {}

  private final ProducerClient instance;
  private final String topic;
  private final Executor background;
  private final AtomicBoolean running = new AtomicBoolean();
  private volatile @Nullable Failure last;

  TopicLookup(ProducerClient instance, String topic, Executor background) {
    this.instance = instance;
    this.topic = topic;
    this.background = background;
  }

  /** Whether the client throws this while it waits for the partitions of a topic. */
  static boolean isFailure(Throwable seen) {
    return seen.getClass() == TimeoutException.class || seen instanceof TopicAuthorizationException;
  }

  /** Why a send at this time would fail; null if no recent lookup failed. */
  @Nullable Throwable failure(long at) {
    Failure failure = last;
    return failure != null && at - failure.at < VALID_NANOS ? failure.seen : null;
  }

  /** Starts a lookup, unless one is running. */
  void start() {
    if (running.compareAndSet(false, true)) {
      background.execute(this::run);
    }
  }

  void found() {
    last = null;
  }

  private void run() {
    try {
      instance.producer().partitionsFor(topic);
      found();
    } catch (RuntimeException e) {
      last = isFailure(e) ? new Failure(e, instance.now()) : null;
      if (KafkaVerdicts.endsProducer(e)) {
        instance.end(e); // the client throws a refused login only once
      }
    } finally {
      running.set(false);
    }
  }
}
