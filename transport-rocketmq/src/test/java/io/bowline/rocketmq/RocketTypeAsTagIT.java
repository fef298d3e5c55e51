// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.message.BowlineEvent;
import io.bowline.message.Message;
import io.bowline.message.engine.DeclaredEvent;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** RocketMQ would drop an event without a tag before the consumer could match its type. */
final class RocketTypeAsTagIT {
  @BowlineEvent(topic = "orders", type = "untagged.placed")
  record Placed(int number) {}

  @Test
  void aFilterThatNamesADeclaredTypeGetsItsUntaggedEvents() {
    String topic = "types-" + UUID.randomUUID();
    String type = DeclaredEvent.of(Placed.class).orElseThrow().typeName();
    List<String> handled = new CopyOnWriteArrayList<>();
    try (Bowline bowline = Patience.connect(Servers.rocketmq().address())) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(1).groups(topic));
      bowline.consumer(topic, topic).tags(type).start(message -> handled.add(message.text()));
      ReliableProducer producer = bowline.producer("shop").open();
      Message order = Message.to(topic).key("anna");
      producer.send(order.type(type).text("untagged")).join();
      producer.send(order.type("other").text("other")).join();
      producer.send(order.tag(type).text("tagged")).join();

      Patience.until("the last one is handled", () -> handled.contains("tagged"));
      assertEquals(List.of("untagged", "tagged"), handled);
    }
  }
}
