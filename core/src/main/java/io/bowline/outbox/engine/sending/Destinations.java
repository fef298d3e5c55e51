// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import io.bowline.message.Lanes;
import io.bowline.message.RawMessage;
import io.bowline.outbox.OutboxRow;
import io.bowline.retry.Retry;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.ToIntFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The destinations of a relay. The number of lanes of a topic is looked up once, and again after
 * the topic has grown; the number only decides which keys pause together. Thread-safe.
 */
public final class Destinations {
  private final Map<String, Topic> topics = new ConcurrentHashMap<>();
  private final AtomicLong lookupCounter = new AtomicLong();
  private final ToIntFunction<String> laneCountLookup;
  private final Retry retry;
  private final RandomGenerator random;
  private final Executor blockingCallExecutor;
  private final HandOvers.Batches batchSender;
  private final Runnable onTopicLookedUp;
  private final LongSupplier nanoClock;

  /**
   * @param laneCountLookup asks the broker for the number of lanes of a topic, and may block
   * @param blockingCallExecutor for calls that may block
   * @param onTopicLookedUp is called after a topic was looked up
   */
  public Destinations(
      ToIntFunction<String> laneCountLookup,
      Retry retry,
      RandomGenerator random,
      Executor blockingCallExecutor,
      HandOvers.Batches batchSender,
      Runnable onTopicLookedUp,
      LongSupplier nanoClock) {
    this.laneCountLookup = laneCountLookup;
    this.retry = retry;
    this.random = random;
    this.blockingCallExecutor = blockingCallExecutor;
    this.batchSender = batchSender;
    this.onTopicLookedUp = onTopicLookedUp;
    this.nanoClock = nanoClock;
  }

  private final class Topic {
    final Destination destinationBeforeLookup;
    final Destination keylessDestination;
    volatile Destination @Nullable [] destinationsByLane;
    final AtomicBoolean recountingLanes = new AtomicBoolean();

    Topic(String name) {
      destinationBeforeLookup = newDestination(name, Destination.UNKNOWN_LANE, 0);
      keylessDestination = newDestination(name, Destination.ANY_LANE, 0);
    }
  }

  private Destination newDestination(String topic, int lane, int laneCount) {
    return new Destination(
        topic, lane, laneCount, retry, random, new HandOvers(blockingCallExecutor, batchSender));
  }

  /** Asks the broker for the number of lanes of a topic. May block. */
  private void fetchLaneCount(Topic topic) {
    String name = topic.destinationBeforeLookup.topic();
    Destination[] before = topic.destinationsByLane;
    Destination[] lanes = new Destination[Math.max(1, laneCountLookup.applyAsInt(name))];
    if (before == null || lanes.length > before.length) {
      Arrays.setAll(lanes, lane -> newDestination(name, lane, lanes.length));
      topic.destinationsByLane = lanes;
    }
  }

  /**
   * Fetches the lane count of a topic that has gained lanes, in the background. If that fails, a
   * later confirm triggers it again.
   */
  public void recountLanesInBackground(String topicName) {
    Topic topic = getOrCreateTopic(topicName);
    if (topic.recountingLanes.compareAndSet(false, true)) {
      var unused =
          CompletableFuture.runAsync(() -> fetchLaneCount(topic), blockingCallExecutor)
              .whenComplete((done, failure) -> topic.recountingLanes.set(false));
    }
  }

  private Topic getOrCreateTopic(String name) {
    Topic known = topics.get(name);
    return known == null ? topics.computeIfAbsent(name, Topic::new) : known;
  }

  /** The destination of a row; {@link #placeholderBeforeLookup} until its topic is looked up. */
  public Destination of(OutboxRow row) {
    Topic topic = getOrCreateTopic(row.message().topic());
    Destination[] lanes = topic.destinationsByLane;
    if (lanes == null) {
      return topic.destinationBeforeLookup;
    }
    Optional<String> key = row.message().key();
    if (key.isEmpty()) {
      return lanes.length == 1 ? lanes[0] : topic.keylessDestination;
    }
    byte[] binary = row.message().raw().flatMap(RawMessage::key).orElse(null);
    return lanes[
        binary == null ? Lanes.of(key.get(), lanes.length) : Lanes.of(binary, lanes.length)];
  }

  /** The destination that all rows of a topic have until the topic is looked up. */
  public Destination placeholderBeforeLookup(OutboxRow row) {
    return getOrCreateTopic(row.message().topic()).destinationBeforeLookup;
  }

  /**
   * Starts the lookup of a topic, unless one is running or its back-off is not over.
   *
   * @param onFailure receives the failure of this lookup
   */
  public void startLaneCountLookup(
      Destination placeholder, long nowNanos, Consumer<Throwable> onFailure) {
    // Each attempt counts as a key of its own, so that repeated failures pause the destination.
    OrderKey attempt = new OrderKey(placeholder.topic(), null, lookupCounter.incrementAndGet());
    Topic topic = getOrCreateTopic(placeholder.topic());
    synchronized (topic) {
      if (topic.destinationsByLane != null
          || placeholder.sendQueue().hasUnsentMessages()
          || !placeholder.tryAdmitSend(attempt, nowNanos)) {
        return;
      }
      placeholder.sendQueue().add(() -> runLaneCountLookup(topic, attempt, onFailure));
    }
  }

  private void runLaneCountLookup(Topic topic, OrderKey attempt, Consumer<Throwable> onFailure) {
    try {
      fetchLaneCount(topic);
    } catch (RuntimeException | Error failure) {
      topic.destinationBeforeLookup.recordFailure(
          attempt, Stall.causeOf(failure), nanoClock.getAsLong());
      onFailure.accept(failure);
      return;
    }
    topic.destinationBeforeLookup.recordConfirm(nanoClock.getAsLong());
    onTopicLookedUp.run();
  }

  /** Ends the back-offs of all destinations. */
  public void retryNow() {
    long now = nanoClock.getAsLong();
    for (Topic topic : topics.values()) {
      topic.destinationBeforeLookup.retryNow(now);
      topic.keylessDestination.retryNow(now);
      Destination[] lanes = topic.destinationsByLane;
      for (int lane = 0; lanes != null && lane < lanes.length; lane++) {
        lanes[lane].retryNow(now);
      }
    }
  }
}
