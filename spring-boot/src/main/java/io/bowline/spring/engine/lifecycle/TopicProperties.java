// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.transport.TopicStorage;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * What {@code bowline.topics} says beyond the public record of a topic, whose components cannot
 * change.
 *
 * @param topics Topics that are created at the start if they are missing.
 * @param createTopics Whether the topics, groups and dead-letter topics that listeners and declared
 *     events name are created if they are missing. With embedded, they are created only if the
 *     address is that of the in-memory broker. Those in bowline.topics are created in any case.
 */
@ConfigurationProperties("bowline")
public record TopicProperties(
    @DefaultValue List<Storage> topics, @DefaultValue("embedded") CreateTopics createTopics) {

  /** When the topics that the code names are created. */
  public enum CreateTopics {
    /** Topics are created only on the in-memory broker. */
    EMBEDDED,
    /** Topics are created on every broker. */
    ALWAYS,
    /** Topics that only the code names are never created. */
    NEVER
  }

  /**
   * The storage of a topic.
   *
   * @param name Name of the topic; required.
   * @param lanes Number of lanes, if it is set.
   * @param retention How long a new topic keeps messages; only on Kafka. Default: the broker's.
   * @param deadLetterRetention How long a new dead-letter topic keeps messages; only on Kafka.
   *     Default: no limit.
   * @param replicas Number of replicas of a new topic and its dead letters; on Kafka and RabbitMQ.
   *     Default: 3, or as many as the cluster allows.
   */
  record Storage(
      String name,
      @Nullable Integer lanes,
      @Nullable Duration retention,
      @Nullable Duration deadLetterRetention,
      @Nullable Integer replicas) {
    private TopicStorage toTopicStorage(boolean withDeadLetters) {
      TopicStorage all = TopicStorage.defaults();
      all = retention == null ? all : all.retention(retention);
      all =
          deadLetterRetention == null || !withDeadLetters
              ? all
              : all.deadLetterRetention(deadLetterRetention);
      return replicas == null ? all : all.replicas(replicas);
    }
  }

  boolean acceptsAnyLaneCount(String topic) {
    return topics.stream().anyMatch(one -> topic.equals(one.name) && one.lanes == null);
  }

  TopicStorage storage(String topic, boolean withDeadLetters) {
    return topics.stream()
        .filter(one -> topic.equals(one.name))
        .findFirst()
        .map(one -> one.toTopicStorage(withDeadLetters))
        .orElseGet(TopicStorage::defaults);
  }
}
