// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The concurrency and rate limit that were set for a listener while the application runs. They
 * replace its configuration in its running consumers, and in all that start later. Thread-safe.
 */
public final class ListenerLimits {
  private static final Logger log = LoggerFactory.getLogger(ListenerLimits.class);

  private final String listenerId;
  private final List<ReliableConsumer> consumers = new ArrayList<>();
  private IntConsumer limitAcrossTopics = _ -> {};
  private OptionalInt concurrency = OptionalInt.empty();

  /** Empty if the rate limit was never changed; infinite if it was removed. */
  private OptionalDouble callsPerSecond = OptionalDouble.empty();

  ListenerLimits(String listenerId) {
    this.listenerId = listenerId;
  }

  public synchronized void setConcurrency(int calls) {
    concurrency = OptionalInt.of(calls);
    limitAcrossTopics.accept(calls);
    forgetClosedConsumers();
    consumers.forEach(consumer -> consumer.setConcurrency(calls));
    logIfNotRunning("concurrency " + calls);
  }

  /** Sets the rate limit; an infinite rate removes it. */
  public synchronized void setCallsPerSecond(double perSecond) {
    callsPerSecond = OptionalDouble.of(perSecond);
    forgetClosedConsumers();
    consumers.forEach(consumer -> applyRate(consumer, perSecond));
    logIfNotRunning(Double.isInfinite(perSecond) ? "no rate limit" : "rate limit " + perSecond);
  }

  private void logIfNotRunning(String limit) {
    if (consumers.isEmpty()) {
      log.info("Listener {} does not run now, and will start with {}", listenerId, limit);
    }
  }

  /**
   * The listener starts, and the consumers of an earlier start no longer count.
   *
   * @param limitAcrossTopics changes the concurrency that its topics share
   */
  synchronized void onListenerStarting(IntConsumer limitAcrossTopics) {
    consumers.clear();
    this.limitAcrossTopics = limitAcrossTopics;
    concurrency.ifPresent(limitAcrossTopics);
  }

  /** Sets the limits of a new consumer, so that its first calls keep them too. */
  synchronized void applyTo(ConsumerBuilder builder) {
    concurrency.ifPresent(builder::concurrency);
    callsPerSecond.stream().filter(Double::isFinite).forEach(builder::rateLimit);
  }

  /** Adds a consumer, with the changes that were made while it started. */
  synchronized void addConsumer(ReliableConsumer consumer) {
    forgetClosedConsumers();
    consumers.add(consumer);
    concurrency.ifPresent(consumer::setConcurrency);
    callsPerSecond.ifPresent(perSecond -> applyRate(consumer, perSecond));
  }

  private static void applyRate(ReliableConsumer consumer, double perSecond) {
    if (Double.isInfinite(perSecond)) {
      consumer.removeRateLimit();
    } else {
      consumer.setRateLimit(perSecond);
    }
  }

  private void forgetClosedConsumers() {
    consumers.removeIf(consumer -> consumer.health().status() == Health.Status.CLOSED);
  }
}
