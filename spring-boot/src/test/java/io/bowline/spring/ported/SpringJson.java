// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.ported;

import org.springframework.boot.SpringBootVersion;
import org.springframework.util.ClassUtils;

/** Names the JSON classes of Spring Kafka and Spring AMQP, which Boot 4 has for Jackson 3. */
final class SpringJson {
  private static final boolean BOOT_3 = SpringBootVersion.getVersion().startsWith("3.");

  private SpringJson() {}

  static String[] serializers() {
    String json =
        "org.springframework.kafka.support.serializer." + (BOOT_3 ? "Json" : "JacksonJson");
    return new String[] {
      "spring.kafka.producer.value-serializer=" + json + "Serializer",
      "spring.kafka.consumer.value-deserializer=" + json + "Deserializer",
      "spring.kafka.consumer.properties.spring.json.trusted.packages="
          + SpringJson.class.getPackageName()
    };
  }

  static Class<?> recordConverter() {
    return ClassUtils.resolveClassName(
        "org.springframework.kafka.support.converter.String%sJsonMessageConverter"
            .formatted(BOOT_3 ? "" : "Jackson"),
        null);
  }

  static Class<?> amqpConverter() {
    return ClassUtils.resolveClassName(
        "org.springframework.amqp.support.converter.Jackson%sJsonMessageConverter"
            .formatted(BOOT_3 ? "2" : ""),
        null);
  }
}
