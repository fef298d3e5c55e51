// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.engine.CheckReturnValue;
import io.bowline.engine.Names;
import io.bowline.message.engine.ReplayGroups;
import java.util.List;
import java.util.Optional;

/**
 * The requested properties of a topic.
 *
 * @param topic its name
 * @param lanes the number of lanes, from 1 to 1024; order is kept within a lane, and members share
 *     the lanes
 * @param groups the groups that must receive every message from now on, even before their first
 *     member starts
 * @param deadLetters the topic for messages that the groups cannot process, created as well
 */
public record TopicSpec(
    String topic, int lanes, List<String> groups, Optional<String> deadLetters) {
  /** The default number of lanes. */
  public static final int DEFAULT_LANES = 8;

  /** The most lanes a topic may have. */
  public static final int MAX_LANES = 1024;

  /**
   * Validates the names and the number of lanes.
   *
   * @throws IllegalArgumentException if a name is blank, the lanes are out of bounds, or the dead
   *     letters would lie in the topic itself
   */
  public TopicSpec {
    Names.required("topic", topic);
    groups.forEach(group -> Names.required("group", group));
    groups = List.copyOf(groups);
    if (lanes < 1 || lanes > MAX_LANES) {
      throw new IllegalArgumentException(
          "A topic has 1 to " + MAX_LANES + " lanes, but " + lanes + " were requested");
    }
    deadLetters.ifPresent(dead -> Names.required("dead-letter topic", dead));
    if (deadLetters.filter(topic::equals).isPresent()) {
      throw new IllegalArgumentException(
          "Topic " + topic + " cannot keep its own dead letters: name another topic for them");
    }
  }

  /** A topic without dead letters. */
  public TopicSpec(String topic, int lanes, List<String> groups) {
    this(topic, lanes, groups, Optional.empty());
  }

  /** A topic of {@value #DEFAULT_LANES} lanes without groups. */
  public static TopicSpec of(String topic) {
    return new TopicSpec(topic, DEFAULT_LANES, List.of());
  }

  /**
   * Returns a copy with this many lanes, from 1 to 1,024. A lane is an ordered part of a topic,
   * such as a partition on Kafka. The default is 8.
   */
  @CheckReturnValue
  public TopicSpec lanes(int lanes) {
    return new TopicSpec(topic, lanes, groups, deadLetters);
  }

  /**
   * Returns a copy with these consumer groups. The broker keeps the topic's messages for them even
   * before their first consumer starts. The default is none.
   */
  @CheckReturnValue
  public TopicSpec groups(String... groups) {
    return new TopicSpec(topic, lanes, List.of(groups), deadLetters);
  }

  /**
   * Returns a copy with a topic for the messages that a group cannot process. Several topics may
   * share one. If it does not exist, it is created with one lane, and is as durable as this topic.
   * The groups that replays read with are created too, so that dead letters are kept from the first
   * one on. The default is none.
   */
  @CheckReturnValue
  public TopicSpec deadLetters(String topic) {
    return new TopicSpec(this.topic, lanes, groups, Optional.of(topic));
  }

  /**
   * The group by which a replay reads the dead letters of a group: {@code <group>.replay}. On
   * brokers where a group receives only what was sent after its creation, such as RabbitMQ, it is
   * created with the dead-letter topic, or else when a consumer of the group starts.
   */
  public static String replayGroup(String group) {
    return ReplayGroups.of(group);
  }

  /** The topic of the dead letters, if there is to be one. */
  Optional<TopicSpec> deadLetterSpec() {
    List<String> readers = groups.stream().map(TopicSpec::replayGroup).toList();
    return deadLetters.map(dead -> new TopicSpec(dead, 1, readers));
  }
}
