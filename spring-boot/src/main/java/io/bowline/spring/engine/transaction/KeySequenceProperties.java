// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import io.bowline.jdbc.JdbcOutbox;
import java.time.Duration;
import java.util.Map;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties {@code bowline.outbox.key-sequences.*}.
 *
 * @param enabled Whether messages of a key are numbered, and sent in the order of their commits.
 *     Each key then has a row in the table bowline_key_sequence. On MongoDB the default is false.
 * @param forgetAfter By topic, the time without a message after which the row of a key is deleted.
 *     If a version guard reads the topic, the key must never be used again. Default: never.
 */
@ConfigurationProperties(value = "bowline.outbox.key-sequences", ignoreUnknownFields = false)
public record KeySequenceProperties(
    @DefaultValue("true") boolean enabled, @DefaultValue Map<String, Duration> forgetAfter) {

  /** The outbox with these settings. */
  public JdbcOutbox applyTo(JdbcOutbox outbox, String source) {
    if (!enabled && !forgetAfter.isEmpty()) {
      throw new IllegalStateException(
          "bowline.outbox.key-sequences.forget-after would be ignored, since enabled is false:"
              + " remove it");
    }
    JdbcOutbox set = enabled ? outbox.keySequences(source) : outbox.withoutKeyOrder();
    for (Map.Entry<String, Duration> topic : forgetAfter.entrySet()) {
      set = set.forgetKeys(topic.getKey(), topic.getValue());
    }
    return set;
  }
}
