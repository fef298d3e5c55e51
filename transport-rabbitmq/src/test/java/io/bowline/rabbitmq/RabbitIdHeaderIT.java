// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.impl.LongStringHelper;
import io.bowline.Bowline;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryDedupeStore;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Id headers of a plain client, which need not be text. */
final class RabbitIdHeaderIT {
  private final RabbitEnvironment env = new RabbitEnvironment();
  private final String topic = env.topic();
  private final String queue = topic + "-old";

  @AfterEach
  void close() {
    env.close();
  }

  @Test
  void differentBinaryIdsAreNoDuplicates() throws IOException {
    env.plain().queueDeclare(queue, true, false, false, Map.of());
    publish("bytes", new byte[] {0, -1});
    publish("other bytes", new byte[] {0, -2});
    publish("bytes again", new byte[] {0, -1});
    publish("string", LongStringHelper.asLongString(new byte[] {1, -1}));
    publish("other string", LongStringHelper.asLongString(new byte[] {1, -2}));
    publish("last", 7L);
    String host = env.config().address().hosts(5672).getFirst();
    List<String> handled = new CopyOnWriteArrayList<>();

    try (Bowline bowline =
        Patience.connect("rabbitmq://%s?queue.%s/billing=%s".formatted(host, topic, queue))) {
      bowline
          .consumer(topic, "billing")
          .concurrency(1)
          .dedupe(new InMemoryDedupeStore())
          .idHeader("id")
          .start(message -> handled.add(message.text()));
      Patience.until("the last one is handled", () -> handled.contains("last"));
    }

    assertEquals(List.of("bytes", "other bytes", "string", "other string", "last"), handled);
  }

  private void publish(String text, Object id) throws IOException {
    AMQP.BasicProperties properties =
        new AMQP.BasicProperties.Builder().headers(Map.of("id", id)).build();
    env.plain().basicPublish("", queue, properties, text.getBytes(UTF_8));
  }
}
