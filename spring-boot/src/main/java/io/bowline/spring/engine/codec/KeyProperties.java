// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.codec;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties {@code bowline.keys.*}.
 *
 * @param serializer Class of a Kafka Serializer that writes keys instead of text, on any broker.
 *     Needs bowline-codec-kafka.
 * @param deserializer Class of a Kafka Deserializer that reads keys instead of text, on any broker.
 *     Needs bowline-codec-kafka.
 * @param properties Settings of both, under their own names, such as the URL of a schema registry.
 */
@ConfigurationProperties("bowline.keys")
public record KeyProperties(
    @Nullable String serializer,
    @Nullable String deserializer,
    @DefaultValue Map<String, String> properties) {
  /** Shows the two classes without their settings, which may be secret. */
  @Override
  public String toString() {
    return "KeyProperties[%s, %s]".formatted(serializer, deserializer);
  }
}
