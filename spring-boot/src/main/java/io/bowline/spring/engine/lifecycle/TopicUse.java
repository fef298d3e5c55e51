// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.transport.TopicSpec;

/**
 * A topic as one listener or event needs it.
 *
 * @param broker the name of the broker's bean; empty for the only or primary one
 * @param spec its lanes apply only to a new topic
 * @param mayChooseStart whether the consumer may set where its group starts in an existing topic
 */
public record TopicUse(String broker, TopicSpec spec, boolean mayChooseStart) {
  static TopicUse ofEvent(String topic) {
    return new TopicUse("", TopicSpec.of(topic), false);
  }
}
