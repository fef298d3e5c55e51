// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.configuration;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.engine.CauseChain;
import io.bowline.spring.BootSettings;
import io.bowline.spring.BowlineProperties;
import io.bowline.spring.engine.access.BrokerAccessSettings;
import java.io.IOException;
import java.nio.charset.Charset;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.env.PropertiesPropertySourceLoader;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.io.ByteArrayResource;

/** An application.properties as editors save it, read by Boot. Connects to nothing. */
final class SavedPropertiesTest {
  private static BrokerAccessSettings access(String text, Charset charset) throws IOException {
    try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
      new PropertiesPropertySourceLoader()
          .load("saved", new ByteArrayResource(text.getBytes(charset)))
          .forEach(context.getEnvironment().getPropertySources()::addFirst);
      context.register(BootSettings.Bound.class);
      context.refresh();
      return BrokerAccessSettings.of(context.getBean(BowlineProperties.class), context)
          .orElseThrow();
    }
  }

  static Stream<String> spellings() {
    return Stream.of(
        "\ufeffbowline.address=amqps://me:pw@mq:1\r\n",
        "bowline.address = \"AMQPS://me:pw@mq:1\" \r\n",
        "\ufeffspring.rabbitmq.addresses=amqps://me:pw@mq:1\r\n",
        "spring.rabbitmq.addresses='AMQPS://me:pw@mq:1'",
        "spring.rabbitmq.host=mq \nspring.rabbitmq.port=1 \nspring.rabbitmq.ssl.enabled=true \n"
            + "spring.rabbitmq.username=me\nspring.rabbitmq.password=pw");
  }

  @ParameterizedTest
  @MethodSource("spellings")
  void aSpellingEqualsTheCleanAddress(String saved) throws IOException {
    assertEquals("amqps://me:pw@mq:1", access(saved, UTF_8).address());
  }

  @Test
  void kafkasServersMayBeQuoted() throws IOException {
    assertEquals(
        "kafka://a:1,b:2", access("spring.kafka.bootstrap-servers=\"a:1, b:2\" ", UTF_8).address());
  }

  @Test
  void utf16IsNamedAsTheCause() {
    Exception refused =
        assertThrows(Exception.class, () -> access("bowline.address=kafka://h\r\n", UTF_16));

    assertThat(CauseChain.root(refused)).hasMessageContaining("UTF-16");
  }
}
