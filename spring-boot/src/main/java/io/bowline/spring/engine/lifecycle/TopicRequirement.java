// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.transport.TopicSpec;

/**
 * A topic as one listener or event needs it.
 *
 * @param brokerBeanName the name of the broker's bean; empty for the only or primary one
 * @param spec its lanes apply only to a new topic
 * @param mayChooseStartPosition whether the consumer may set where its group starts in an existing
 *     topic
 */
public record TopicRequirement(
    String brokerBeanName, TopicSpec spec, boolean mayChooseStartPosition) {
  static TopicRequirement ofEvent(String topic) {
    return new TopicRequirement("", TopicSpec.of(topic), false);
  }
}
