// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import io.bowline.engine.BoundedMap;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup.TopicLayout;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.engine.WatermarkTopics;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns that a group misses earlier messages because its queues were created after its topic. On
 * other brokers such a group would start at the oldest message. Thread-safe.
 */
public final class LateGroupWarner {
  private static final Logger log = LoggerFactory.getLogger(LateGroupWarner.class);

  private static final int MAX_REMEMBERED_GROUPS = 10_000;

  /**
   * For each topic and group, whether the next subscription must warn that the group was added late
   * and misses earlier messages.
   */
  private final Map<List<String>, Boolean> shouldWarnByGroup =
      new BoundedMap<>(MAX_REMEMBERED_GROUPS);

  LateGroupWarner() {}

  /** Queues were added to a topic that existed before. */
  synchronized void onGroupAdded(String topic, String group) {
    shouldWarnByGroup.putIfAbsent(List.of(topic, group), true);
  }

  /** Suppresses the warning for a group that wants no earlier messages. */
  public synchronized void suppressLateWarning(SubscriptionSpec spec) {
    shouldWarnByGroup.put(List.of(spec.topic(), spec.group()), false);
  }

  /**
   * Warns once if this connection has added the group to an existing topic.
   *
   * @param isOnlyGroup whether the topic is known to have no other group. It has then stored no
   *     earlier message in any queue
   */
  public void warnIfAddedLate(
      SubscriptionSpec spec, TopicLayout topic, BooleanSupplier isOnlyGroup) {
    if (!takePendingWarning(spec)
        || WatermarkTopics.isWatermarkTopic(spec.topic())
        || isOnlyGroup.getAsBoolean()) {
      return;
    }
    if (topic.createdByBowline()) {
      log.warn(
          "Group {} was added to the existing topic {}, and does not receive earlier messages:"
              + " RabbitMQ keeps none for it. If it is the topic's first group, it has missed"
              + " nothing, since sends failed until now. If it needs no earlier messages, start it"
              + " with fromNewest(). Otherwise check its name, and name all groups when the topic"
              + " is created",
          spec.group(),
          spec.topic());
    } else {
      log.warn(
          "Group {} got a new queue on the existing exchange {}, and does not receive earlier"
              + " messages. If it has read another queue until now, they wait there, and that queue"
              + " keeps filling: name it again, and follow \"Leave the old queues\" in"
              + " docs/migration/spring-amqp.md. If the group is new and needs no earlier messages,"
              + " start it with fromNewest()",
          spec.group(),
          spec.topic());
    }
  }

  private synchronized boolean takePendingWarning(SubscriptionSpec spec) {
    return Boolean.TRUE.equals(shouldWarnByGroup.put(List.of(spec.topic(), spec.group()), false));
  }
}
