// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment.Diary;
import io.bowline.transport.Delivery;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Provisioning.Part;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Exchanges and queues as commits 8379868 and 144c076c declared them (format version 1), declared
 * here by a plain client, and used as they are. RabbitMQ refuses to declare a queue again with
 * other arguments, so users keep theirs for ever.
 *
 * <p>These declarations are never changed. When the transport declares something otherwise, a test
 * of the same kind is added for the new format, from what {@code rabbitmqctl list_exchanges name
 * type durable internal arguments}, {@code list_queues name durable arguments} and {@code
 * list_bindings} report of a topic that the released commit created.
 */
final class ReleasedRabbitTopicIT {
  private static final String GROUP = "billing.eu";

  private final RabbitEnvironment env = new RabbitEnvironment();
  private final String topic = env.topic();

  @AfterEach
  void close() {
    env.close();
  }

  /**
   * A topic of two lanes.
   *
   * @param more arguments of the queues of its group
   */
  private void declare(Map<String, Object> more) throws IOException {
    Channel plain = env.plain();
    Map<String, Object> last = Map.of("alternate-exchange", topic + ".lane-1");
    plain.exchangeDeclare(topic + ".lanes", "fanout", true, false, true, last);
    plain.exchangeDeclare(topic + ".lane-0", "fanout", true, false, true, Map.of());
    plain.exchangeDeclare(topic + ".lane-1", "fanout", true, false, true, Map.of());
    plain.exchangeDeclare(topic, "direct", true, false, false, Map.of());

    Map<String, Object> members = new HashMap<>(more);
    members.put("x-queue-type", "quorum");
    Map<String, Object> lane = new HashMap<>(members);
    lane.put("x-single-active-consumer", true);
    lane.put("x-delivery-limit", 1_000_000_000);
    for (String number : List.of("0", "1")) {
      plain.queueDeclare(topic + ".billing%2Eeu." + number, true, false, false, lane);
      plain.queueBind(topic + ".billing%2Eeu." + number, topic, number);
    }
    plain.queueDeclare(topic + ".billing%2Eeu.members", true, false, false, members);
  }

  private void ensureChangesNothing(Transport transport) {
    TopicSpec spec = TopicSpec.of(topic).lanes(2).groups(GROUP);
    Provisioning found = transport.admin().ensure(spec);
    assertEquals(4, found.parts().size(), found::toString); // the topic and three queues
    assertEquals(found.parts(), found.parts(Part.State.PRESENT));
    assertEquals(2, transport.lanes(topic));
  }

  @Test
  void aTopicWithItsGroupIsUsedAsItIs() throws IOException {
    declare(Map.of());
    String stamp = "1;i=before;s=shop;e=ff;k=1;f;l=1;n=1;o=1";
    Map<String, Object> headers =
        Map.of("bowline-key", "user-7", "bowline-stamp", stamp, "tenant", "a");
    BasicProperties properties =
        new BasicProperties.Builder().deliveryMode(2).messageId("before").headers(headers).build();
    env.plain().basicPublish(topic, "1", properties, "before".getBytes(UTF_8));

    ensureChangesNothing(env.transport());
    env.confirmed(env.message(1, "after"));
    SubscriptionSpec spec = new SubscriptionSpec(topic, GROUP, 100);
    try (Subscription subscription = env.transport().subscribe(spec, new Diary())) {
      assertTrue(subscription.holdsLanesAlone());
      Delivery before = RabbitEnvironment.next(subscription);
      assertEquals("before", RabbitEnvironment.text(before));
      assertEquals("before", before.nativeId());
      assertEquals("user-7", before.key());
      assertEquals(1, before.lane());
      assertEquals(Map.of("bowline-stamp", stamp, "tenant", "a"), before.headers());
      Delivery after = RabbitEnvironment.next(subscription);
      assertEquals("after", RabbitEnvironment.text(after));
      assertTrue(subscription.accept(before) && subscription.accept(after));
    }
  }

  @Test
  void queuesThatExpireAreUsedAsTheyAre() throws IOException {
    declare(Map.of("x-expires", 3_600_000L));
    ensureChangesNothing(env.open(Map.of("queues.expire", "3600000")));
  }
}
