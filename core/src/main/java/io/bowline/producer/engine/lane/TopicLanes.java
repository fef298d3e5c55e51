// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.message.Lanes;
import io.bowline.message.RawMessage;
import io.bowline.producer.Order;
import io.bowline.producer.engine.flow.WindowShare;
import io.bowline.producer.engine.metrics.SendMeters;
import io.bowline.producer.engine.send.ProducerInstance;
import io.bowline.producer.engine.send.ProducerSettings;
import io.bowline.producer.engine.send.SendOutcomes;
import io.bowline.producer.engine.send.SendThreads;
import io.bowline.transport.Connected;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lanes of each topic that messages are sent to. Their number is asked once and kept as long as
 * the producer is open, so that keys do not change lanes; it only shrinks, if the topic was created
 * again with fewer. Thread-safe.
 */
public final class TopicLanes {
  private static final Logger log = LoggerFactory.getLogger(TopicLanes.class);

  /** How many idle keys are remembered for each topic; see {@link KeyQueues}. */
  static final int MAX_KEYS = 100_000;

  /** The number of lanes is asked for again at most once in this time. */
  private static final long RECOUNT_NANOS = Duration.ofSeconds(1).toNanos();

  private final Transport transport;
  final SendDispatcher dispatcher;
  private final SendThreads threads;
  private final KeyOptions keys;
  private final Map<String, CompletableFuture<Topic>> topics = new ConcurrentHashMap<>();

  /** Topics whose lanes are being asked for again, or were a moment ago. */
  private final Set<String> recounted = ConcurrentHashMap.newKeySet();

  private volatile boolean closed;

  private record Topic(LaneSender[] lanes, AtomicInteger turn) {}

  public TopicLanes(
      Connected broker,
      ProducerSettings settings,
      ProducerInstance instance,
      SendOutcomes<LaneSend> outcomes,
      SendThreads threads) {
    this.transport = broker.transport();
    this.threads = threads;
    boolean pipelined =
        transport.keepsStrictOrder()
            || (settings.order() == Order.PIPELINED && transport.keepsPipelinedOrder());
    keys = new KeyOptions(pipelined ? Integer.MAX_VALUE : 1, settings.sequences() != null);
    dispatcher =
        new SendDispatcher(
            broker, settings, new Stamping(instance), outcomes, threads, this::recount);
  }

  /** Gives a message its lane, by key or in rotation; false if its topic is not known yet. */
  public boolean routeNow(LaneSend send) {
    CompletableFuture<Topic> lookup = topics.get(send.message.topic());
    if (lookup == null || !isKnown(lookup)) {
      return false;
    }
    lane(send, lookup.join()).adopt(send);
    return true;
  }

  /**
   * Gives a message its lane, and waits at most this long for the lookup of its topic.
   *
   * @throws TransportException if the number of lanes is unknown
   */
  public void route(LaneSend send, Duration longest) throws InterruptedException {
    lane(send, topic(send.message.topic(), longest)).adopt(send);
  }

  private static boolean isKnown(CompletableFuture<Topic> lookup) {
    return lookup.isDone() && !lookup.isCompletedExceptionally();
  }

  private static LaneSender lane(LaneSend send, Topic topic) {
    int lanes = topic.lanes.length;
    if (send.key == null) {
      return nextInRotation(topic);
    }
    // The bytes of a binary key differ from those of its text, and so may the lane.
    Optional<byte[]> binary = send.message.raw().flatMap(RawMessage::key);
    return topic
        .lanes[binary.isPresent() ? Lanes.of(binary.get(), lanes) : Lanes.of(send.key, lanes)];
  }

  /** Skips paused lanes, unless all are. */
  private static LaneSender nextInRotation(Topic topic) {
    for (int left = topic.lanes.length; ; left--) {
      LaneSender lane =
          topic.lanes[Math.floorMod(topic.turn.getAndIncrement(), topic.lanes.length)];
      if (left == 0 || !lane.isPaused()) {
        return lane;
      }
    }
  }

  private Topic topic(String name, Duration longest) throws InterruptedException {
    CompletableFuture<Topic> lookup = topics.get(name);
    if (lookup == null) {
      lookup = topics.computeIfAbsent(name, this::ask);
      if (closed) {
        close(); // the closing may have missed this lookup
      }
    }
    try {
      return lookup.isDone() ? lookup.get() : threads.get(lookup, longest);
    } catch (ExecutionException failure) {
      topics.remove(name, lookup);
      throw TransportException.of(failure);
    } catch (TimeoutException late) {
      throw new TransportException(
          Verdict.NOT_STORED,
          "how many lanes topic " + name + " has was not known within " + longest,
          late);
    }
  }

  /**
   * Asks again for the number of lanes, after a message could not be stored. If there are fewer
   * now, the topic was created again: from now on messages go to the existing lanes, and those for
   * the others are retried until their deadline.
   */
  private void recount(String name) {
    CompletableFuture<Topic> lookup = topics.get(name);
    if (lookup == null || !isKnown(lookup) || !recounted.add(name)) {
      return;
    }
    threads
        .lookups()
        .execute(
            () -> {
              try {
                shrink(name, lookup, transport.lanes(name));
              } catch (RuntimeException e) {
                log.debug("The lanes of topic {} are not known now", name, e);
              } finally {
                threads.again(RECOUNT_NANOS, () -> recounted.remove(name));
              }
            });
  }

  private void shrink(String name, CompletableFuture<Topic> lookup, int count) {
    Topic known = lookup.join();
    if (count < 1 || count >= known.lanes.length) {
      return;
    }
    Topic fewer = new Topic(Arrays.copyOf(known.lanes, count), known.turn);
    if (topics.replace(name, lookup, CompletableFuture.completedFuture(fewer))) {
      log.warn(
          "Topic {} has {} lanes and had {}: it was created again. Keys are sent to the lanes that"
              + " there are; messages for the others fail at their deadline",
          name,
          count,
          known.lanes.length);
    }
  }

  private CompletableFuture<Topic> ask(String name) {
    return CompletableFuture.supplyAsync(
        () -> lanes(name, transport.lanes(name)), threads.newTopics());
  }

  /** All known lanes. */
  Stream<LaneSender> used() {
    return topics.values().stream()
        .filter(TopicLanes::isKnown)
        .flatMap(lookup -> Stream.of(lookup.join().lanes));
  }

  /** Registers the gauges of the adaptive limit and of paused lanes. */
  public void measure(SendMeters meters) {
    meters.limit(dispatcher.flow::limitMessages, dispatcher.flow::limitBytes);
    meters.pausedLanes(() -> (double) used().filter(LaneSender::isPaused).count());
  }

  /** Fails everything that waits for an answer. */
  public void close() {
    closed = true;
    topics
        .values()
        .forEach(
            lookup ->
                lookup.completeExceptionally(
                    new TransportException(Verdict.NOT_STORED, "the producer was closed")));
  }

  private Topic lanes(String name, int count) {
    if (count < 1) {
      throw new TransportException(
          Verdict.NOT_STORED,
          "topic " + name + " has " + count + " lanes, by what the broker says");
    }
    LaneSender[] lanes = new LaneSender[count];
    WindowShare[] shares = WindowShare.ofTopic(count);
    for (int lane = 0; lane < count; lane++) {
      KeyQueues queues = new KeyQueues(Math.max(1, MAX_KEYS / count), keys);
      lanes[lane] = new LaneSender(new LaneId(name, lane), dispatcher, queues, shares[lane]);
    }
    return new Topic(lanes, new AtomicInteger());
  }
}
