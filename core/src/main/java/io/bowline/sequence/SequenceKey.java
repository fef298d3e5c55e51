// SPDX-License-Identifier: Apache-2.0
package io.bowline.sequence;

import io.bowline.engine.Names;
import java.util.Objects;

/**
 * A key of a topic, whose messages are numbered. It may have any length and characters.
 *
 * @param topic the topic
 * @param key the key; keys are equal only if all their characters are
 */
public record SequenceKey(String topic, String key) {
  /**
   * Validates the topic and the key.
   *
   * @throws IllegalArgumentException if the topic is blank
   */
  public SequenceKey {
    Names.required("topic", topic);
    Objects.requireNonNull(key);
  }
}
