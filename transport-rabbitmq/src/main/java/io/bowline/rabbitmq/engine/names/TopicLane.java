// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.names;

import io.bowline.transport.Outgoing;

/** A lane of a topic. */
public record TopicLane(String topic, int lane) {
  public static TopicLane of(Outgoing message) {
    return new TopicLane(message.topic(), message.lane());
  }
}
