// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The small topic beside each topic, to which relays publish their watermarks. Pure. */
public final class WatermarkTopics {
  /** How long a broker with a retention keeps watermarks: 7 days. Relays repeat them. */
  public static final Duration RETENTION = Duration.ofDays(7);

  /** How many watermarks a broker with queues keeps for a group. It drops the oldest. */
  public static final int MAX_QUEUED = 200;

  private static final String PREFIX = "bowline-watermarks-";

  private WatermarkTopics() {}

  /** The name of the watermarks' topic for a topic, or of the group that reads it for a group. */
  public static String nameFor(String topicOrGroup) {
    int afterNamespace = topicOrGroup.indexOf('%') + 1;
    return topicOrGroup.substring(0, afterNamespace)
        + PREFIX
        + topicOrGroup.substring(afterNamespace);
  }

  public static boolean isWatermarkTopic(String topic) {
    return topic.startsWith(PREFIX, topic.indexOf('%') + 1);
  }

  /** The topic of a topic's watermarks; empty for one that no relay sends to. */
  public static Optional<TopicSpec> specFor(TopicSpec topic) {
    List<String> groups =
        topic.groups().stream()
            .filter(group -> !group.endsWith(TopicSpec.replayGroup("")))
            .map(WatermarkTopics::nameFor)
            .toList();
    boolean isForLetters = groups.isEmpty() && !topic.groups().isEmpty();
    return isForLetters || isWatermarkTopic(topic.topic())
        ? Optional.empty()
        : Optional.of(new TopicSpec(nameFor(topic.topic()), 1, groups));
  }

  public static List<String> withoutWatermarkTopics(List<String> topics) {
    return topics.stream().filter(topic -> !isWatermarkTopic(topic)).toList();
  }
}
