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
 * The senders of an outbox relay's runs, which are messages of one key that the relay sends back to
 * back without waiting for each confirm. Each sender serves one broker, with one request in flight.
 * So no batch can pass another, even at a broker that has forgotten the producer. And when a
 * refusal closes a producer, to stop the rest of its run, no other request is on its way: the
 * messages that it drops are not stored, and their retries are no duplicates.
 *
 * <p>A lane keeps its sender while that may hold messages of it, since a run must not be divided.
 * In between it chooses anew, so that large batches go to the lanes that have a backlog now. While
 * its leader is another broker, its sender has a request in flight to each of the two. Thread-safe.
 */
public final class PipelinedRelaySenders {
  /**
   * The most brokers that get senders of their own. Further brokers share these, since each sender
   * has threads.
   */
  static final int MAX_BROKERS_WITH_OWN_SENDERS = 16;

  static final int UNKNOWN_BROKER = -1;

  /** Creates a sender, which opens its producer when it is used. */
  public interface SenderFactory {
    KafkaSender create(int senderNumber, boolean largeBatches);
  }

  private record SenderKey(int broker, boolean largeBatches) {}

  /**
   * The sender and the sends in flight of one lane. Guarded by the lock of the enclosing instance.
   */
  private static final class LaneState {
    final int brokerIndex;
    final boolean takesLargeBatches;

    /** The lane's sender; null while no sender has a message of the lane. */
    @Nullable KafkaSender sender;

    boolean usesLargeBatches;
    int sendsInFlight;
    long failureCount;
    long failuresBeforeLastConfirm;

    LaneState(int brokerIndex, boolean takesLargeBatches) {
      this.brokerIndex = brokerIndex;
      this.takesLargeBatches = takesLargeBatches;
    }
  }

  private static final class TopicState {
    final Map<Integer, LaneState> lanes = new ConcurrentHashMap<>();
    volatile @Nullable Boolean takesLargeBatches;
  }

  private final SenderFactory factory;
  private final Predicate<String> takesLargeBatches;
  private final Map<String, TopicState> topics = new ConcurrentHashMap<>();
  private final Map<SenderKey, KafkaSender> senders = new HashMap<>();
  private final List<Integer> brokerIds = new ArrayList<>();

  /** For each broker, how many lanes may have large batches. */
  private final int[] largeBatchEligibleLanesByBroker = new int[MAX_BROKERS_WITH_OWN_SENDERS];

  /** For each broker, how many lanes have large batches now. They share one buffer. */
  private final int[] largeBatchLanesByBroker = new int[MAX_BROKERS_WITH_OWN_SENDERS];

  private boolean closed;

  /**
   * Senders are created later, when a lane needs one.
   *
   * @param takesLargeBatches whether a topic is known to accept large batches; may wait for the
   *     broker
   */
  public PipelinedRelaySenders(SenderFactory factory, Predicate<String> takesLargeBatches) {
    this.factory = factory;
    this.takesLargeBatches = takesLargeBatches;
  }

  /** Opens the senders that a lane may get, and loads its partitions. Waits for the broker. */
  void prepareLane(String topicName, int lane, int broker) {
    TopicState topic = getOrCreateTopic(topicName);
    Boolean large = topic.takesLargeBatches;
    if (large == null) {
      large = takesLargeBatches.test(topicName);
      topic.takesLargeBatches = large;
    }
    sendersFor(registerLane(topic, lane, broker, large))
        .forEach(sender -> sender.preloadPartitions(topicName));
  }

  private synchronized List<KafkaSender> sendersFor(LaneState lane) {
    KafkaSender first = getOrCreateSender(lane.brokerIndex, lane.takesLargeBatches);
    return lane.takesLargeBatches
            && largeBatchEligibleLanesByBroker[lane.brokerIndex]
                > LargeBatchProducerFactory.MAX_LANES_PER_SENDER
        ? List.of(first, getOrCreateSender(lane.brokerIndex, false))
        : List.of(first);
  }

  /**
   * Passes a message to its lane's sender. The lane may not be prepared yet, if its topic has just
   * grown.
   */
  void handOver(Outgoing message, SendCallback result) {
    TopicState topic = getOrCreateTopic(message.topic());
    LaneState lane = topic.lanes.get(message.lane());
    if (lane == null) {
      lane =
          registerLane(
              topic, message.lane(), UNKNOWN_BROKER, Boolean.TRUE.equals(topic.takesLargeBatches));
    }
    TrackedSendCallback counted = beginSend(lane, result);
    counted.sender.handOver(message, counted);
  }

  private TopicState getOrCreateTopic(String name) {
    return topics.computeIfAbsent(name, _ -> new TopicState());
  }

  private synchronized LaneState registerLane(
      TopicState topic, int laneNumber, int broker, boolean takesLargeBatches) {
    if (!brokerIds.contains(broker)) {
      brokerIds.add(broker);
    }
    int index = brokerIds.indexOf(broker) % MAX_BROKERS_WITH_OWN_SENDERS;
    return topic.lanes.computeIfAbsent(
        laneNumber,
        _ -> {
          largeBatchEligibleLanesByBroker[index] += takesLargeBatches ? 1 : 0;
          return new LaneState(index, takesLargeBatches);
        });
  }

  private synchronized TrackedSendCallback beginSend(LaneState lane, SendCallback result) {
    KafkaSender sender = lane.sender;
    if (sender == null) {
      lane.usesLargeBatches =
          lane.takesLargeBatches
              && largeBatchLanesByBroker[lane.brokerIndex]
                  < LargeBatchProducerFactory.MAX_LANES_PER_SENDER;
      largeBatchLanesByBroker[lane.brokerIndex] += lane.usesLargeBatches ? 1 : 0;
      sender = getOrCreateSender(lane.brokerIndex, lane.usesLargeBatches);
      lane.sender = sender;
    }
    lane.sendsInFlight++;
    return new TrackedSendCallback(lane, sender, result);
  }

  /**
   * Releases the lane's sender once it holds no message of the lane. The client may keep a failed
   * message until it confirms one that it got later.
   */
  private synchronized void endSend(TrackedSendCallback send, boolean confirmed) {
    LaneState lane = send.lane;
    if (confirmed) {
      lane.failuresBeforeLastConfirm =
          Math.max(lane.failuresBeforeLastConfirm, send.laneFailuresAtStart);
    } else {
      lane.failureCount++;
    }
    if (--lane.sendsInFlight == 0 && lane.failuresBeforeLastConfirm == lane.failureCount) {
      largeBatchLanesByBroker[lane.brokerIndex] -= lane.usesLargeBatches ? 1 : 0;
      lane.sender = null;
    }
  }

  /**
   * A callback that counts a send as ended only after passing on its result. After a failure, the
   * relay's following messages are thus stopped before the lane can change its sender.
   */
  private final class TrackedSendCallback implements SendCallback {
    final LaneState lane;
    final KafkaSender sender;
    final long laneFailuresAtStart;
    private final SendCallback result;

    TrackedSendCallback(LaneState lane, KafkaSender sender, SendCallback result) {
      this.lane = lane;
      this.sender = sender;
      this.laneFailuresAtStart = lane.failureCount;
      this.result = result;
    }

    @Override
    public void confirmed(Receipt receipt) {
      try {
        result.confirmed(receipt);
      } finally {
        endSend(this, true);
      }
    }

    @Override
    public void failed(TransportException failure) {
      try {
        result.failed(failure);
      } finally {
        endSend(this, false);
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

  private KafkaSender getOrCreateSender(int brokerIndex, boolean largeBatches) {
    return senders.computeIfAbsent(new SenderKey(brokerIndex, largeBatches), this::createSender);
  }

  private KafkaSender createSender(SenderKey kind) {
    KafkaSender sender = factory.create(senders.size() + 1, kind.largeBatches);
    if (closed) {
      sender.closeAtOnce();
    }
    return sender;
  }

  synchronized List<KafkaSender> senders() {
    return List.copyOf(senders.values());
  }

  /**
   * Returns all senders for the caller to close. Senders that are created afterwards refuse all
   * messages.
   */
  synchronized List<KafkaSender> beginClosing() {
    closed = true;
    return senders();
  }
}
