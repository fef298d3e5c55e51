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
  private final Executor threads;
  private final HandOvers.Batches batches;
  private final Runnable onTopicLookedUp;
  private final LongSupplier nanoClock;

  /**
   * @param laneCountLookup asks the broker for the number of lanes of a topic, and may block
   * @param threads for calls that may block
   * @param onTopicLookedUp is called after a topic was looked up
   */
  public Destinations(
      ToIntFunction<String> laneCountLookup,
      Retry retry,
      RandomGenerator random,
      Executor threads,
      HandOvers.Batches batches,
      Runnable onTopicLookedUp,
      LongSupplier nanoClock) {
    this.laneCountLookup = laneCountLookup;
    this.retry = retry;
    this.random = random;
    this.threads = threads;
    this.batches = batches;
    this.onTopicLookedUp = onTopicLookedUp;
    this.nanoClock = nanoClock;
  }

  private final class Topic {
    final Destination unknownLane;
    final Destination anyLane;
    volatile Destination @Nullable [] lanes;
    final AtomicBoolean recounting = new AtomicBoolean();

    Topic(String name) {
      unknownLane = newDestination(name, Destination.UNKNOWN_LANE, 0);
      anyLane = newDestination(name, Destination.ANY_LANE, 0);
    }
  }

  private Destination newDestination(String topic, int lane, int lanes) {
    return new Destination(topic, lane, lanes, retry, random, new HandOvers(threads, batches));
  }

  /** Asks the broker for the number of lanes of a topic. May block. */
  private void countLanes(Topic topic) {
    String name = topic.unknownLane.topic();
    Destination[] before = topic.lanes;
    Destination[] lanes = new Destination[Math.max(1, laneCountLookup.applyAsInt(name))];
    if (before == null || lanes.length > before.length) {
      Arrays.setAll(lanes, lane -> newDestination(name, lane, lanes.length));
      topic.lanes = lanes;
    }
  }

  /** Looks up a grown topic in the background. After a failure, a later confirm retries. */
  public void recountLanes(String name) {
    Topic topic = getOrCreateTopic(name);
    if (topic.recounting.compareAndSet(false, true)) {
      var unused =
          CompletableFuture.runAsync(() -> countLanes(topic), threads)
              .whenComplete((done, failure) -> topic.recounting.set(false));
    }
  }

  private Topic getOrCreateTopic(String name) {
    Topic known = topics.get(name);
    return known == null ? topics.computeIfAbsent(name, Topic::new) : known;
  }

  /** The destination of a row; {@link #beforeLookup} until its topic is looked up. */
  public Destination of(OutboxRow row) {
    Topic topic = getOrCreateTopic(row.message().topic());
    Destination[] lanes = topic.lanes;
    if (lanes == null) {
      return topic.unknownLane;
    }
    Optional<String> key = row.message().key();
    if (key.isEmpty()) {
      return lanes.length == 1 ? lanes[0] : topic.anyLane;
    }
    byte[] binary = row.message().raw().flatMap(RawMessage::key).orElse(null);
    return lanes[
        binary == null ? Lanes.of(key.get(), lanes.length) : Lanes.of(binary, lanes.length)];
  }

  /** The destination that all rows of a topic have until the topic is looked up. */
  public Destination beforeLookup(OutboxRow row) {
    return getOrCreateTopic(row.message().topic()).unknownLane;
  }

  /**
   * Starts the lookup of a topic, unless one is running or its back-off is not over.
   *
   * @param failed receives the failure of this lookup
   */
  public void lookUp(Destination unknown, long now, Consumer<Throwable> failed) {
    // Each attempt counts as a key of its own, so that repeated failures pause the destination.
    OrderKey attempt = new OrderKey(unknown.topic(), null, lookupCounter.incrementAndGet());
    Topic topic = getOrCreateTopic(unknown.topic());
    synchronized (topic) {
      if (topic.lanes != null || unknown.handOvers().isBusy() || !unknown.tryAdmit(attempt, now)) {
        return;
      }
      unknown.handOvers().add(() -> lookUpNow(topic, attempt, failed));
    }
  }

  private void lookUpNow(Topic topic, OrderKey attempt, Consumer<Throwable> failed) {
    try {
      countLanes(topic);
    } catch (RuntimeException | Error failure) {
      topic.unknownLane.recordFailure(attempt, Stall.causeOf(failure), nanoClock.getAsLong());
      failed.accept(failure);
      return;
    }
    topic.unknownLane.recordConfirm(nanoClock.getAsLong());
    onTopicLookedUp.run();
  }

  /** Ends the back-offs of all destinations. */
  public void retryNow() {
    long now = nanoClock.getAsLong();
    for (Topic topic : topics.values()) {
      topic.unknownLane.retryNow(now);
      topic.anyLane.retryNow(now);
      Destination[] lanes = topic.lanes;
      for (int lane = 0; lanes != null && lane < lanes.length; lane++) {
        lanes[lane].retryNow(now);
      }
    }
  }
}
