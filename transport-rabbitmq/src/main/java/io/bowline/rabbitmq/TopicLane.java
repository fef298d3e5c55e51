// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import io.bowline.transport.Outgoing;

/** A lane of a topic. */
record TopicLane(String topic, int lane) {
  static TopicLane of(Outgoing message) {
    return new TopicLane(message.topic(), message.lane());
  }
}
