// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.transport.Outgoing;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The senders of an outbox relay's runs. Each serves one broker, with one request in flight. So no
 * batch can pass another, even at a broker that has forgotten the producer. And when a refusal
 * closes a producer, to stop the rest of its run, no other request is on its way: the messages that
 * it drops are not stored, and their retries are no duplicates.
 *
 * <p>A lane keeps its sender, since a run must not be divided. While its leader is another broker,
 * that sender has a request in flight to each of the two. Thread-safe.
 */
public final class RunSenders {
  private static final Logger LOG = LoggerFactory.getLogger(RunSenders.class);

  /** Further brokers share the senders of the first 16, since each sender has threads. */
  static final int MOST_BROKERS = 16;

  static final int UNKNOWN_BROKER = -1;

  /** Creates a sender, which opens its producer when it is used. */
  public interface Factory {
    KafkaSender create(int number, boolean largeBatches);
  }

  private record Kind(int broker, boolean large) {}

  private static final class Topic {
    final Map<Integer, KafkaSender> lanes = new ConcurrentHashMap<>();
    volatile @Nullable Boolean takesLargeBatches;
  }

  private final Factory factory;
  private final Predicate<String> takesLargeBatches;
  private final Map<String, Topic> topics = new ConcurrentHashMap<>();
  private final Map<Kind, KafkaSender> senders = new HashMap<>();
  private final List<Integer> brokers = new ArrayList<>();

  /** For each broker, how many lanes have asked for large batches. They share one buffer. */
  private final int[] largeLanes = new int[MOST_BROKERS];

  private boolean closed;

  /**
   * Creates no sender yet.
   *
   * @param takesLargeBatches whether that is known of a topic; may wait for the broker
   */
  public RunSenders(Factory factory, Predicate<String> takesLargeBatches) {
    this.factory = factory;
    this.takesLargeBatches = takesLargeBatches;
  }

  /** Chooses the sender of a lane, and loads its partitions. Waits for the broker. */
  void prepare(String name, int lane, int broker) {
    Topic topic = topic(name);
    Boolean large = topic.takesLargeBatches;
    if (large == null) {
      large = takesLargeBatches.test(name);
      topic.takesLargeBatches = large;
    }
    assign(topic, lane, broker, large).warm(name);
  }

  /** The sender of a message's lane, which may not be prepared if its topic has just grown. */
  KafkaSender of(Outgoing message) {
    Topic topic = topic(message.topic());
    KafkaSender known = topic.lanes.get(message.lane());
    return known != null
        ? known
        : assign(
            topic, message.lane(), UNKNOWN_BROKER, Boolean.TRUE.equals(topic.takesLargeBatches));
  }

  private Topic topic(String name) {
    return topics.computeIfAbsent(name, first -> new Topic());
  }

  private synchronized KafkaSender assign(Topic topic, int lane, int broker, boolean large) {
    if (!brokers.contains(broker)) {
      brokers.add(broker);
    }
    int index = brokers.indexOf(broker) % MOST_BROKERS;
    return topic.lanes.computeIfAbsent(
        lane,
        first -> senders.computeIfAbsent(new Kind(index, large && addLarge(index)), this::create));
  }

  /** Counts a lane; returns whether the broker's sender with large batches has room for it. */
  private boolean addLarge(int index) {
    int before = largeLanes[index]++;
    if (before == LargeBatches.MOST_LANES) {
      LOG.info(
          "{} partitions of one Kafka broker have large batches for outbox backlogs. Further ones"
              + " move only 16 KiB per partition and round trip. For more, set batch.size and"
              + " buffer.memory in the address",
          before);
    }
    return before < LargeBatches.MOST_LANES;
  }

  private KafkaSender create(Kind kind) {
    KafkaSender sender = factory.create(senders.size() + 1, kind.large);
    if (closed) {
      sender.closeAtOnce();
    }
    return sender;
  }

  /** Returns the senders for the caller to close. Later ones refuse all messages. */
  synchronized List<KafkaSender> end() {
    closed = true;
    return List.copyOf(senders.values());
  }
}
