// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Session timeouts that cannot be used. */
final class KafkaSessionIT {
  private final String topic = "session-" + UUID.randomUUID();

  @Test
  void healthNamesASessionThatTheBrokerDoesNotAllow() {
    try (Bowline bowline = connect("session.timeout.ms=900")) {
      ReliableConsumer consumer = bowline.consumer(topic, topic).start(_ -> {});
      Patience.until(
          "health names the setting",
          () -> consumer.health().toString().contains("Set session.timeout.ms"),
          consumer::health);
    }
  }

  @Test
  void aSessionIsRefusedWithTheNewerGroupProtocol() {
    TransportException refused =
        assertThrows(
            TransportException.class,
            () -> {
              try (Bowline bowline = connect("session.timeout.ms=10000&group.protocol=consumer")) {
                bowline.consumer(topic, topic).start(_ -> {});
              }
            });
    assertTrue(refused.toString().contains("session.timeout.ms cannot be set"), refused::toString);
  }

  private Bowline connect(String options) {
    String address = Servers.kafka().address();
    Bowline bowline = Patience.connect(address + (address.contains("?") ? "&" : "?") + options);
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1));
    return bowline;
  }
}
