// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.codec;

import io.bowline.spring.engine.access.BootPropertyReader;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * The properties {@code bowline.values.*}.
 *
 * @param serializer Class of a Kafka Serializer that writes values instead of JSON, on any broker.
 *     Needs bowline-codec-kafka.
 * @param deserializer Class of a Kafka Deserializer that reads values instead of JSON, on any
 *     broker. Needs bowline-codec-kafka.
 * @param properties Settings of both, under their own names, such as the URL of a schema registry.
 */
@ConfigurationProperties(value = SerializerProperties.PREFIX, ignoreUnknownFields = false)
public record SerializerProperties(
    @Nullable String serializer,
    @Nullable String deserializer,
    @DefaultValue Map<String, String> properties) {
  static final String PREFIX = "bowline.values";

  /** Matches if {@code bowline.values} names a serializer or a deserializer. */
  public static final class OnSerializerConfigured implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      BootPropertyReader set = new BootPropertyReader(context.getEnvironment(), PREFIX);
      return set.readText("serializer").or(() -> set.readText("deserializer")).isPresent();
    }
  }

  /** An empty class name counts as not set, so that a profile can remove a class. */
  public SerializerProperties {
    serializer = "".equals(serializer) ? null : serializer;
    deserializer = "".equals(deserializer) ? null : deserializer;
  }

  /** These properties under the names that Kafka's clients use. */
  public Map<String, String> toKafkaClientSettings() {
    Map<String, String> all = new HashMap<>(properties);
    if (serializer != null) {
      all.put("value.serializer", serializer);
    }
    if (deserializer != null) {
      all.put("value.deserializer", deserializer);
    }
    return all;
  }

  /** Shows the two classes without their settings, which may be secret. */
  @Override
  public String toString() {
    return "SerializerProperties[%s, %s]".formatted(serializer, deserializer);
  }
}
