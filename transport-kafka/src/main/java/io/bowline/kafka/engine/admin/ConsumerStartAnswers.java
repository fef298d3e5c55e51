// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.admin;

import io.bowline.kafka.engine.connect.PrefetchedTopics;
import io.bowline.kafka.engine.connect.TopicOrBrokerConfig;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The numbers of lanes and the settings that were read for consumers that are starting. Each is
 * returned once, since a second look-up is meant to find a change. It has no topic ids, which
 * decide whether a commit counts. Thread-safe.
 */
public final class ConsumerStartAnswers {
  private final Map<String, Integer> laneCountsByTopic = new ConcurrentHashMap<>();
  private final Map<String, TopicOrBrokerConfig> settingsByTopic = new ConcurrentHashMap<>();

  ConsumerStartAnswers() {}

  /** Offers the answers about these topics while the task runs. */
  void offerDuring(Runnable task, Set<String> topics, PrefetchedTopics answers) {
    for (String topic : topics) {
      answers
          .descriptions()
          .valueOf(topic)
          .ifPresent(one -> laneCountsByTopic.put(topic, one.partitions().size()));
      answers.settings().valueOf(topic).ifPresent(all -> settingsByTopic.put(topic, all));
    }
    try {
      task.run();
    } finally {
      laneCountsByTopic.keySet().removeAll(topics);
      settingsByTopic.keySet().removeAll(topics);
    }
  }

  public Optional<Integer> takeLaneCount(String topic) {
    return Optional.ofNullable(laneCountsByTopic.remove(topic));
  }

  public Optional<TopicOrBrokerConfig> takeSettings(String topic) {
    return Optional.ofNullable(settingsByTopic.remove(topic));
  }
}
