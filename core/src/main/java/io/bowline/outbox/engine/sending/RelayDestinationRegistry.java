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
public final class RelayDestinationRegistry {
  private final Map<String, TopicDestinations> topics = new ConcurrentHashMap<>();
  private final AtomicLong lookupCounter = new AtomicLong();
  private final ToIntFunction<String> laneCountLookup;
  private final Retry retry;
  private final RandomGenerator random;
  private final Executor blockingCallExecutor;
  private final DestinationSendQueue.NonBlockingBatchSender batchSender;
  private final Runnable onTopicLookedUp;
  private final LongSupplier nanoClock;

  /**
   * @param laneCountLookup asks the broker for the number of lanes of a topic, and may block
   * @param blockingCallExecutor for calls that may block
   * @param onTopicLookedUp is called after a topic was looked up
   */
  public RelayDestinationRegistry(
      ToIntFunction<String> laneCountLookup,
      Retry retry,
      RandomGenerator random,
      Executor blockingCallExecutor,
      DestinationSendQueue.NonBlockingBatchSender batchSender,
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

  private final class TopicDestinations {
    final RelayDestination destinationBeforeLookup;
    final RelayDestination keylessDestination;
    volatile RelayDestination @Nullable [] destinationsByLane;
    final AtomicBoolean recountingLanes = new AtomicBoolean();

    TopicDestinations(String name) {
      destinationBeforeLookup = newDestination(name, RelayDestination.UNKNOWN_LANE, 0);
      keylessDestination = newDestination(name, RelayDestination.ANY_LANE, 0);
    }
  }

  private RelayDestination newDestination(String topic, int lane, int laneCount) {
    return new RelayDestination(
        topic,
        lane,
        laneCount,
        retry,
        random,
        new DestinationSendQueue(blockingCallExecutor, batchSender));
  }

  /** Asks the broker for the number of lanes of a topic. May block. */
  private void fetchLaneCount(TopicDestinations topic) {
    String name = topic.destinationBeforeLookup.topic();
    RelayDestination[] before = topic.destinationsByLane;
    RelayDestination[] lanes = new RelayDestination[Math.max(1, laneCountLookup.applyAsInt(name))];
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
    TopicDestinations topic = getOrCreateTopic(topicName);
    if (topic.recountingLanes.compareAndSet(false, true)) {
      var _ =
          CompletableFuture.runAsync(() -> fetchLaneCount(topic), blockingCallExecutor)
              .whenComplete((_, _) -> topic.recountingLanes.set(false));
    }
  }

  private TopicDestinations getOrCreateTopic(String name) {
    TopicDestinations known = topics.get(name);
    return known == null ? topics.computeIfAbsent(name, TopicDestinations::new) : known;
  }

  /** The destination of a row; {@link #placeholderBeforeLookup} until its topic is looked up. */
  public RelayDestination destinationOf(OutboxRow row) {
    TopicDestinations topic = getOrCreateTopic(row.message().topic());
    RelayDestination[] lanes = topic.destinationsByLane;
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
  public RelayDestination placeholderBeforeLookup(OutboxRow row) {
    return getOrCreateTopic(row.message().topic()).destinationBeforeLookup;
  }

  /**
   * Starts the lookup of a topic, unless one is running or its back-off is not over.
   *
   * @param onFailure receives the failure of this lookup
   */
  public void startLaneCountLookup(
      RelayDestination placeholder, long nowNanos, Consumer<Throwable> onFailure) {
    // Each attempt counts as a key of its own, so that repeated failures pause the destination.
    RowOrderingKey attempt =
        new RowOrderingKey(placeholder.topic(), null, lookupCounter.incrementAndGet());
    TopicDestinations topic = getOrCreateTopic(placeholder.topic());
    synchronized (topic) {
      if (topic.destinationsByLane != null
          || placeholder.sendQueue().hasUnsentMessages()
          || !placeholder.tryAdmitSend(attempt, nowNanos)) {
        return;
      }
      placeholder.sendQueue().add(() -> runLaneCountLookup(topic, attempt, onFailure));
    }
  }

  private void runLaneCountLookup(
      TopicDestinations topic, RowOrderingKey attempt, Consumer<Throwable> onFailure) {
    try {
      fetchLaneCount(topic);
    } catch (RuntimeException | Error failure) {
      topic.destinationBeforeLookup.recordFailure(
          attempt, RelaySendStall.causeOf(failure), nanoClock.getAsLong());
      onFailure.accept(failure);
      return;
    }
    topic.destinationBeforeLookup.recordConfirm(nanoClock.getAsLong());
    onTopicLookedUp.run();
  }

  /** Ends the back-offs of all destinations. */
  public void retryNow() {
    long now = nanoClock.getAsLong();
    for (TopicDestinations topic : topics.values()) {
      topic.destinationBeforeLookup.retryNow(now);
      topic.keylessDestination.retryNow(now);
      RelayDestination[] lanes = topic.destinationsByLane;
      for (int lane = 0; lanes != null && lane < lanes.length; lane++) {
        lanes[lane].retryNow(now);
      }
    }
  }
}
