// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Gives each lane to one of two senders, for good. Large batches need far fewer requests, but the
 * client's {@code batch.size} applies to a whole producer, and does harm in two cases. A broker
 * refuses a batch above the topic's {@code max.message.bytes}, which clients before 4.2 repeat for
 * ever (KAFKA-8350). And each batch takes its full size of the client's buffer, which hundreds of
 * partitions would exhaust. A sender opens its producer only when it is used. Thread-safe.
 */
public final class SendersByBatchSize {
  private final KafkaSender defaultSender;
  private final KafkaSender largeBatchSender;
  private final Predicate<String> takesLargeBatches;

  /** For each topic, how many of its first lanes have large batches. */
  private final Map<String, Integer> largeBatchLanesByTopic = new ConcurrentHashMap<>();

  private int spareLargeBatchLanes = LargeBatchProducerFactory.MAX_LANES_PER_SENDER;

  /**
   * @param takesLargeBatches whether a topic is known to accept large batches; may wait for the
   *     broker
   */
  public SendersByBatchSize(
      KafkaSender defaultSender,
      KafkaSender largeBatchSender,
      Predicate<String> takesLargeBatches) {
    this.defaultSender = defaultSender;
    this.largeBatchSender = largeBatchSender;
    this.takesLargeBatches = takesLargeBatches;
  }

  /** Chooses the sender of a new topic, and loads the partitions before the first send. */
  void preloadPartitions(String topic, int lanes) {
    // The topic's size limit is looked up even if no more lanes can get large batches, so that
    // it is cached when an outbox relay needs it during an outage.
    if (!largeBatchLanesByTopic.containsKey(topic) && takesLargeBatches.test(topic)) {
      reserveLargeBatchLanes(topic, lanes);
    }
    if (largeBatchLaneCount(topic) > 0) {
      largeBatchSender.preloadPartitions(topic);
    }
    if (largeBatchLaneCount(topic) < lanes) {
      defaultSender.preloadPartitions(topic);
    }
  }

  private synchronized void reserveLargeBatchLanes(String topic, int lanes) {
    if (lanes <= spareLargeBatchLanes && largeBatchLanesByTopic.putIfAbsent(topic, lanes) == null) {
      spareLargeBatchLanes -= lanes;
    }
  }

  private int largeBatchLaneCount(String topic) {
    Integer known = largeBatchLanesByTopic.get(topic);
    return known != null ? known : largeBatchLanesByTopic.computeIfAbsent(topic, _ -> 0);
  }

  boolean hasTopic(String topic) {
    return largeBatchLanesByTopic.containsKey(topic);
  }

  KafkaSender senderFor(String topic, int lane) {
    return lane < largeBatchLaneCount(topic) ? largeBatchSender : defaultSender;
  }

  List<KafkaSender> senders() {
    return List.of(largeBatchSender, defaultSender);
  }
}
