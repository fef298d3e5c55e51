// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.SendCallback;
import io.bowline.transport.TransportException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The senders of an outbox relay's runs. Each serves one broker, with one request in flight. So no
 * batch can pass another, even at a broker that has forgotten the producer. And when a refusal
 * closes a producer, to stop the rest of its run, no other request is on its way: the messages that
 * it drops are not stored, and their retries are no duplicates.
 *
 * <p>A lane keeps its sender while that may hold messages of it, since a run must not be divided.
 * In between it chooses anew, so that large batches go to the lanes that have a backlog now. While
 * its leader is another broker, its sender has a request in flight to each of the two. Thread-safe.
 */
public final class RunSenders {
  /** Further brokers share the senders of the first 16, since each sender has threads. */
  static final int MOST_BROKERS = 16;

  static final int UNKNOWN_BROKER = -1;

  /** Creates a sender, which opens its producer when it is used. */
  public interface Factory {
    KafkaSender create(int number, boolean largeBatches);
  }

  private record Kind(int broker, boolean large) {}

  /** The sender and the sends in flight of one lane. Guarded by the lock of {@code RunSenders}. */
  private static final class Lane {
    final int broker;
    final boolean takesLargeBatches;

    /** The lane's sender; null while no sender has a message of the lane. */
    @Nullable KafkaSender sender;

    boolean placed;
    int open;
    long failures;
    long failuresPassed;

    Lane(int broker, boolean takesLargeBatches) {
      this.broker = broker;
      this.takesLargeBatches = takesLargeBatches;
    }
  }

  private static final class Topic {
    final Map<Integer, Lane> lanes = new ConcurrentHashMap<>();
    volatile @Nullable Boolean takesLargeBatches;
  }

  private final Factory factory;
  private final Predicate<String> takesLargeBatches;
  private final Map<String, Topic> topics = new ConcurrentHashMap<>();
  private final Map<Kind, KafkaSender> senders = new HashMap<>();
  private final List<Integer> brokers = new ArrayList<>();

  /** For each broker, how many lanes may have large batches. */
  private final int[] eligible = new int[MOST_BROKERS];

  /** For each broker, how many lanes have large batches now. They share one buffer. */
  private final int[] placed = new int[MOST_BROKERS];

  private boolean closed;

  /**
   * Senders are created later, when a lane needs one.
   *
   * @param takesLargeBatches whether a topic is known to accept large batches; may wait for the
   *     broker
   */
  public RunSenders(Factory factory, Predicate<String> takesLargeBatches) {
    this.factory = factory;
    this.takesLargeBatches = takesLargeBatches;
  }

  /** Opens the senders that a lane may get, and loads its partitions. Waits for the broker. */
  void prepare(String name, int lane, int broker) {
    Topic topic = topic(name);
    Boolean large = topic.takesLargeBatches;
    if (large == null) {
      large = takesLargeBatches.test(name);
      topic.takesLargeBatches = large;
    }
    sendersFor(register(topic, lane, broker, large)).forEach(sender -> sender.warm(name));
  }

  private synchronized List<KafkaSender> sendersFor(Lane lane) {
    KafkaSender first = sender(lane.broker, lane.takesLargeBatches);
    return lane.takesLargeBatches && eligible[lane.broker] > LargeBatches.MOST_LANES
        ? List.of(first, sender(lane.broker, false))
        : List.of(first);
  }

  /**
   * Passes a message to its lane's sender. The lane may not be prepared yet, if its topic has just
   * grown.
   */
  void handOver(Outgoing message, SendCallback result) {
    Topic topic = topic(message.topic());
    Lane lane = topic.lanes.get(message.lane());
    if (lane == null) {
      lane =
          register(
              topic, message.lane(), UNKNOWN_BROKER, Boolean.TRUE.equals(topic.takesLargeBatches));
    }
    Counted counted = begin(lane, result);
    counted.sender.handOver(message, counted);
  }

  private Topic topic(String name) {
    return topics.computeIfAbsent(name, first -> new Topic());
  }

  private synchronized Lane register(Topic topic, int number, int broker, boolean large) {
    if (!brokers.contains(broker)) {
      brokers.add(broker);
    }
    int index = brokers.indexOf(broker) % MOST_BROKERS;
    return topic.lanes.computeIfAbsent(
        number,
        first -> {
          eligible[index] += large ? 1 : 0;
          return new Lane(index, large);
        });
  }

  private synchronized Counted begin(Lane lane, SendCallback result) {
    KafkaSender sender = lane.sender;
    if (sender == null) {
      lane.placed = lane.takesLargeBatches && placed[lane.broker] < LargeBatches.MOST_LANES;
      placed[lane.broker] += lane.placed ? 1 : 0;
      sender = sender(lane.broker, lane.placed);
      lane.sender = sender;
    }
    lane.open++;
    return new Counted(lane, sender, result);
  }

  /**
   * Releases the lane's sender once it holds no message of the lane. The client may keep a failed
   * message until it confirms one that it got later.
   */
  private synchronized void end(Counted send, boolean confirmed) {
    Lane lane = send.lane;
    if (confirmed) {
      lane.failuresPassed = Math.max(lane.failuresPassed, send.failuresBefore);
    } else {
      lane.failures++;
    }
    if (--lane.open == 0 && lane.failuresPassed == lane.failures) {
      placed[lane.broker] -= lane.placed ? 1 : 0;
      lane.sender = null;
    }
  }

  /**
   * Counts a send as ended only after its result was passed on, so that the rest of a failed run
   * has been stopped.
   */
  private final class Counted implements SendCallback {
    final Lane lane;
    final KafkaSender sender;
    final long failuresBefore;
    private final SendCallback result;

    Counted(Lane lane, KafkaSender sender, SendCallback result) {
      this.lane = lane;
      this.sender = sender;
      this.failuresBefore = lane.failures;
      this.result = result;
    }

    @Override
    public void confirmed(Receipt receipt) {
      try {
        result.confirmed(receipt);
      } finally {
        end(this, true);
      }
    }

    @Override
    public void failed(TransportException failure) {
      try {
        result.failed(failure);
      } finally {
        end(this, false);
      }
    }

    @Override
    public boolean isInRun() {
      return true;
    }

    @Override
    public boolean isWithdrawable() {
      return result.isWithdrawable();
    }

    @Override
    public boolean isWithdrawn() {
      return result.isWithdrawn();
    }
  }

  private KafkaSender sender(int broker, boolean large) {
    return senders.computeIfAbsent(new Kind(broker, large), this::create);
  }

  private KafkaSender create(Kind kind) {
    KafkaSender sender = factory.create(senders.size() + 1, kind.large);
    if (closed) {
      sender.closeAtOnce();
    }
    return sender;
  }

  synchronized List<KafkaSender> senders() {
    return List.copyOf(senders.values());
  }

  /** Returns the senders for the caller to close. Later ones refuse all messages. */
  synchronized List<KafkaSender> end() {
    closed = true;
    return senders();
  }
}
