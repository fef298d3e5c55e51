// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.codec;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.engine.CauseChain;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import io.bowline.spring.BowlineAutoConfiguration;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineListenerAutoConfiguration;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.BowlineTester;
import io.bowline.spring.Shop;
import io.bowline.spring.ValueCodecs;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Kafka's serializers by {@code bowline.values.*}. */
final class SerializerPropertiesTest {
  private static final String OF_UUID = "org.apache.kafka.common.serialization.UUID";

  private final Shop writing =
      new Shop(false).with(Ids.class).property("bowline.values.serializer", OF_UUID + "Serializer");

  static class Ids {
    final List<UUID> seen = new CopyOnWriteArrayList<>();

    @BowlineListener(topic = Shop.TOPIC, group = "beans")
    void on(UUID id) {
      seen.add(id);
    }
  }

  @Test
  void senderAndListenerUseTheNamedClassesWithTheirSettings() {
    UUID id = new UUID(1, 2);
    writing
        .with(BowlineTester.class)
        .property("bowline.values.deserializer", OF_UUID + "Deserializer")
        .property("bowline.values.properties.value.serializer.encoding", "UTF-16BE")
        .property("bowline.values.properties.value.deserializer.encoding", "UTF-16BE")
        .run(context -> {
          context.getBean(BowlineSender.class).send(Shop.TOPIC, "anna", id).join();
          Received sent = context.getBean(BowlineTester.class).sent(Shop.TOPIC).getFirst();
          assertArrayEquals(id.toString().getBytes(UTF_16BE), sent.body());
          assertEquals(List.of(id), context.getBean(Ids.class).seen);

          ValueCodecs codecs = context.getBean(ValueCodecs.class);
          assertThrows(Undecodable.class, () -> sent.body(codecs.of(Long.class)));
        });
  }

  @Test
  void aListenerWithoutADeserializerEndsTheStart() {
    says(
        "bowline.values.deserializer",
        assertThrows(AssertionError.class, () -> writing.run(_ -> {})));
  }

  @Test
  void theModuleIsOnlyNeededIfAClassIsNamed() {
    ApplicationContextRunner without =
        new ApplicationContextRunner()
            .withConfiguration(
                AutoConfigurations.of(
                    BowlineAutoConfiguration.class, BowlineListenerAutoConfiguration.class))
            .withClassLoader(new FilteredClassLoader("io.bowline.codec.kafka"));
    without.run(context -> context.getBean(ValueCodecs.class).of(UUID.class));
    without
        .withPropertyValues("bowline.values.serializer=" + OF_UUID + "Serializer")
        .run(context ->
            says("bowline-codec-kafka", Objects.requireNonNull(context.getStartupFailure())));
  }

  private static void says(String text, Throwable failure) {
    List<Throwable> causes = CauseChain.of(failure);
    assertTrue(causes.toString().contains(text), causes::toString);
  }
}
