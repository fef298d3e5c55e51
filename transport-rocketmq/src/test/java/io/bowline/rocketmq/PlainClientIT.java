// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.bowline.rocketmq.engine.message.RocketNames;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.Delivery;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Beside those who use the client without Bowline. */
final class PlainClientIT {
  private static final BrokerAddress ADDRESS = BrokerAddress.parse(Servers.rocketmq().address());
  private static Transport transport;

  private final PlainRocket plain = new PlainRocket(ADDRESS);
  private final String topic = "plain." + UUID.randomUUID();
  private final String group = topic + ".group";

  @BeforeAll
  static void connect() {
    transport =
        new RocketTransportProvider()
            .open(TransportConfig.of(ADDRESS).connectTimeout(Patience.connect()));
  }

  @AfterAll
  static void disconnect() {
    transport.close();
  }

  @Test
  void aPlainClientReadsOurs() {
    transport.admin().ensure(TopicSpec.of(topic).groups(group));
    byte[] body = "m7".getBytes(UTF_8);
    transport.send(new Outgoing("id", topic, 7, "k7", Map.of("n", "7"), body)).join();
    MessageView view = plain.receive(topic, group);
    assertEquals("m7", UTF_8.decode(view.getBody()).toString());
    assertEquals("7", view.getProperties().get("n"));
    assertEquals(List.of("k7"), List.copyOf(view.getKeys()));
    assertEquals("L7", view.getMessageGroup().orElseThrow());
  }

  @Test
  void weReadAPlainClientsMessage() {
    transport.admin().ensure(TopicSpec.of(topic).groups(group));
    String id =
        plain.send(
            ClientServiceProvider.loadService()
                .newMessageBuilder()
                .setTopic(RocketNames.toBrokerTopic(topic))
                .setMessageGroup("user-7")
                .setTag("tagged")
                .addProperty("type", "Order")
                .setBody("plain".getBytes(UTF_8))
                .build());
    try (Subscription subscription =
        transport.subscribe(new SubscriptionSpec(topic, group, 100), Reading.ANY_LANE)) {
      Delivery got = Reading.receive(subscription, some -> !some.isEmpty()).getFirst();
      assertEquals("plain", Reading.text(got));
      assertEquals("user-7", got.key());
      assertEquals(Map.of("type", "Order"), got.headers());
      assertEquals("tagged", got.raw().properties().get("tag"));
      assertEquals(id, got.nativeId());
      assertEquals(1, got.attempt());
      assertFalse(got.position().isBlank());
    }
  }

  /** A classic producer keeps the id of a message object that is changed and sent again. */
  @Test
  void messagesWithOneNativeIdHaveOneIdOnlyIfTheyAreEqual() throws Exception {
    transport.admin().ensure(TopicSpec.of(topic).groups(group));
    try (Operator operator = new Operator(Servers.rocketmq().address());
        Subscription subscription =
            transport.subscribe(new SubscriptionSpec(topic, group, 100), Reading.ANY_LANE)) {
      ClassicRocket classic = new ClassicRocket(operator.tools, operator.master);
      for (String text : List.of("first", "second", "first")) {
        classic.send(
            RocketNames.toBrokerTopic(topic), text.getBytes(UTF_8), Map.of("UNIQ_KEY", "A1"), 0);
      }
      List<Delivery> got = Reading.receive(subscription, some -> some.size() >= 3);
      List<String> ids = got.stream().map(each -> each.asReceived().id()).toList();

      assertEquals(List.of("A1", "A1", "A1"), got.stream().map(Delivery::nativeId).toList());
      assertNotEquals(ids.get(0), ids.get(1));
      assertEquals(ids.get(0), ids.get(2));
    }
  }
}
