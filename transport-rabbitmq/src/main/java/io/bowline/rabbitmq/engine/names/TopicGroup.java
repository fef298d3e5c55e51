// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.names;

import io.bowline.transport.TopicSpec;

/** A group of a topic. */
public record TopicGroup(String topic, String group) {
  /** The group by which its replay reads, which is also the source of what that sends. */
  public TopicGroup replay() {
    return new TopicGroup(topic, TopicSpec.replayGroup(group));
  }

  public String queue(int lane) {
    return RabbitNames.queue(topic, group, lane);
  }

  /** As the {@link QueueMapping} and headers write it. */
  @Override
  public String toString() {
    return topic + "/" + group;
  }
}
