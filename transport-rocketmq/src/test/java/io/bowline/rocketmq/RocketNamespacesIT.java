// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Apache's proxy ignores namespaces, and a classic client makes them a part of the name. */
final class RocketNamespacesIT {
  private final String address = Servers.rocketmq().address();
  private final String topic = "orders-" + UUID.randomUUID();
  private final Set<String> handled = ConcurrentHashMap.newKeySet();

  private Bowline connect(String options) {
    return Bowline.at(address + "&await=1s" + options).connectTimeout(Patience.connect()).connect();
  }

  @Test
  void anIgnoredNamespaceIsRefusedBeforeAnythingIsSentOrReceived() {
    TopicSpec spec = TopicSpec.of(topic).lanes(1).groups(topic + "-work");
    try (Bowline plain = connect("");
        Bowline staging = connect("&namespace=staging")) {
      plain.admin().ensure(spec);
      Executable start = () -> staging.consumer(spec, topic + "-work").start(_ -> {});
      Executable send = () -> staging.producer("shop").open().send(Message.to(topic)).join();

      for (Executable use : List.of(start, send)) {
        SecuredRocket.assertSays(
            assertThrows(RuntimeException.class, use).toString(),
            "ignores the option namespace=staging");
      }
      assertEquals(0, plain.admin().backlog(topic, topic + "-work").messages());
    }
  }

  @Test
  @SuppressWarnings("deprecation") // the only namespace that separates classic clients
  void theTopicAndGroupOfAClassicNamespaceCanBeNamed() throws Exception {
    String name = "live%" + topic;
    String group = name + "-work";
    DefaultMQProducer classic = new DefaultMQProducer("classic");
    try (Bowline bowline = connect("");
        Operator operator = new Operator(address)) {
      TopicSpec spec = TopicSpec.of(name).lanes(1).groups(group);
      bowline.admin().ensure(spec);
      new ClassicRocket(operator.tools, operator.master).connect(classic);
      classic.setNamespace("live");
      classic.setSendMsgTimeout((int) Patience.limit().toMillis());
      classic.start();
      classic.send(new org.apache.rocketmq.common.message.Message(topic, "old".getBytes(UTF_8)));
      bowline.producer("shop").open().send(Message.to(name).key("k").text("new")).join();
      bowline.consumer(spec, group).start(got -> handled.add(got.topic() + " " + got.text()));
      Patience.until("both messages are handled", () -> handled.size() == 2);
      assertEquals(Set.of(name + " old", name + " new"), handled);
      Patience.until(
          "both are acknowledged", () -> bowline.admin().backlog(name, group).messages() == 0);
    } finally {
      classic.shutdown();
    }
  }
}
