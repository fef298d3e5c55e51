// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.LocalKafkaNode;
import io.bowline.testkit.engine.servers.LocalKafkaNode.ListenerConfig;
import io.bowline.testkit.servers.FreePorts;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Transports;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A broker as behind a container's mapped port: it answers, and advertises a closed port. */
@Tag("long")
final class KafkaAdvertisedAddressIT {
  private static final String LOGIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required username=shop"
          + " password=secret user_shop=secret;";

  private final List<Integer> ports = FreePorts.take(6);
  private final ListenerConfig inner = ListenerConfig.plaintext("PLAINTEXT", ports.getFirst());
  private final ListenerConfig controller = ListenerConfig.plaintext("CONTROLLER", ports.get(1));
  private final ListenerConfig mapped =
      new ListenerConfig("MAPPED", "PLAINTEXT", ports.get(2), ports.get(3));
  private final ListenerConfig secured =
      new ListenerConfig("SECURED", "SASL_PLAINTEXT", ports.get(4), ports.get(5));

  @Test
  void theErrorNamesTheAdvertisedAddressAndItsSetting() {
    Map<String, String> settings = new HashMap<>(LocalKafkaNode.internalTopicSettings(1));
    settings.put("listener.name.secured.sasl.enabled.mechanisms", "PLAIN");
    settings.put("listener.name.secured.plain.sasl.jaas.config", LOGIN);
    LocalKafkaNode node =
        new LocalKafkaNode(
            1,
            "1@127.0.0.1:" + controller.port(),
            List.of(inner, controller, mapped, secured),
            settings);
    try {
      node.start();
      node.awaitReady();
      assertAdvertisedAddressIsNamed(mapped, Map.of());

      try (Bowline owner = Patience.connect("kafka://127.0.0.1:" + inner.port())) {
        owner.admin().ensure(TopicSpec.of("orders").lanes(1));
      }
      assertAdvertisedAddressIsNamed(
          secured,
          Map.of(
              "security.protocol",
              "SASL_PLAINTEXT",
              "sasl.mechanism",
              "PLAIN",
              "sasl.jaas.config",
              LOGIN));
    } finally {
      node.close();
    }
  }

  private static void assertAdvertisedAddressIsNamed(
      ListenerConfig listener, Map<String, String> properties) {
    TransportConfig config =
        Patience.config("kafka://127.0.0.1:" + listener.port())
            .properties(properties)
            .connectTimeout(Duration.ofSeconds(3));

    TransportException failure =
        assertThrows(TransportException.class, () -> Transports.open(config));

    String said = String.valueOf(failure.getMessage());
    assertEquals(Verdict.UNKNOWN, failure.verdict(), said);
    assertTrue(said.contains("sends clients to 127.0.0.1:" + listener.advertisedPort()), said);
    assertTrue(said.contains("Set advertised.listeners"), said);
  }
}
