// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.names;

import io.bowline.transport.TopicSpec;

/** A group of a topic. */
public record TopicAndGroup(String topic, String group) {
  /**
   * The group through which this group's dead letters are replayed. It is also the source of what
   * that replay sends.
   */
  public TopicAndGroup replayGroup() {
    return new TopicAndGroup(topic, TopicSpec.replayGroup(group));
  }

  public String queue(int lane) {
    return RabbitNames.queue(topic, group, lane);
  }

  /** Returns {@code topic/group}, as the {@link QueueMapping} and headers write it. */
  @Override
  public String toString() {
    return topic + "/" + group;
  }
}
