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
public final class SenderPair {
  private final KafkaSender usual;
  private final KafkaSender large;
  private final Predicate<String> takesLargeBatches;

  /** For each topic, how many of its first lanes have large batches. */
  private final Map<String, Integer> largeLanes = new ConcurrentHashMap<>();

  private int spareLanes = LargeBatches.MOST_LANES;

  /**
   * @param takesLargeBatches whether a topic is known to accept large batches; may wait for the
   *     broker
   */
  public SenderPair(KafkaSender usual, KafkaSender large, Predicate<String> takesLargeBatches) {
    this.usual = usual;
    this.large = large;
    this.takesLargeBatches = takesLargeBatches;
  }

  /** Chooses the sender of a new topic, and loads the partitions before the first send. */
  void warm(String topic, int lanes) {
    // The topic's limit is looked up even if no lanes are spare, so that it is known for runs
    // in a later outage.
    if (!largeLanes.containsKey(topic) && takesLargeBatches.test(topic)) {
      reserve(topic, lanes);
    }
    if (largeLanes(topic) > 0) {
      large.warm(topic);
    }
    if (largeLanes(topic) < lanes) {
      usual.warm(topic);
    }
  }

  private synchronized void reserve(String topic, int lanes) {
    if (lanes <= spareLanes && largeLanes.putIfAbsent(topic, lanes) == null) {
      spareLanes -= lanes;
    }
  }

  private int largeLanes(String topic) {
    Integer known = largeLanes.get(topic);
    return known != null ? known : largeLanes.computeIfAbsent(topic, first -> 0);
  }

  boolean knows(String topic) {
    return largeLanes.containsKey(topic);
  }

  KafkaSender of(String topic, int lane) {
    return lane < largeLanes(topic) ? large : usual;
  }

  List<KafkaSender> senders() {
    return List.of(large, usual);
  }
}
