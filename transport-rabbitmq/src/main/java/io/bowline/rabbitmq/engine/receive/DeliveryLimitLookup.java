// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import io.bowline.audit.Fact;
import io.bowline.rabbitmq.engine.topology.RabbitQueueInfo;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The delivery limits of one topic's queues, with the policies that apply. Thread-safe. */
public final class DeliveryLimitLookup {
  /** How long an answer of the management API is used. */
  private static final long CACHE_NANOS = Duration.ofMinutes(1).toNanos();

  private final Supplier<Fact<List<RabbitQueueInfo>>> queueFactsLookup;
  private @Nullable List<RabbitQueueInfo> queues;
  private long fetchedAtNanos;

  public DeliveryLimitLookup(Supplier<Fact<List<RabbitQueueInfo>>> queueFactsLookup) {
    this.queueFactsLookup = queueFactsLookup;
  }

  /**
   * The limit of a queue; negative for none. Without an answer of the management API, it is the
   * declared one.
   */
  synchronized long limitOf(String queue, long declaredLimit) {
    if (queues == null || System.nanoTime() - fetchedAtNanos > CACHE_NANOS) {
      queues = DryRunSafetyCheck.fetchQueues(queueFactsLookup);
      fetchedAtNanos = System.nanoTime();
    }
    return DeliveryLimitLossReporter.effectiveLimit(queue, queues, declaredLimit);
  }
}
