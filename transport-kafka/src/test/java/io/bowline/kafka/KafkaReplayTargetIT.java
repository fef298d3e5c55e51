// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.replay.ReplayBuilder;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Kafka's groups belong to no topic, so a group that exists need not read a replay's target. */
final class KafkaReplayTargetIT {
  private final String topic = "refunds-" + UUID.randomUUID();
  private final String other = topic + "-other";
  private final String dead = topic + "-dead";
  private final String group = topic + "-billing";

  @Test
  void aReplayToATopicThatItsGroupDoesNotReadIsRefused() {
    try (Bowline bowline = Patience.connect(Servers.kafka().address());
        ReliableProducer producer = bowline.producer("shop").open()) {
      TopicSpec spec = TopicSpec.of(topic).lanes(1).groups(group).deadLetters(dead);
      bowline.admin().ensure(spec);
      bowline.admin().ensure(TopicSpec.of(other).lanes(1));
      producer.send(Message.to(topic).key("anna")).join();
      try (ReliableConsumer consumer = bowline.consumer(spec, group).start(_ -> {})) {
        Patience.until(
            "the group has a position",
            () -> bowline.admin().backlog(topic, consumer.group()).messages() == 0);
      }
      producer
          .send(
              Message.to(dead)
                  .header(DeadLetterHeaders.GROUP, group)
                  .header(DeadLetterHeaders.TOPIC, other)
                  .header(DeadLetterHeaders.DEATHS, "2"))
          .join();
      ReplayBuilder replay = bowline.replay(dead, group).all();

      TransportException refused =
          assertThrows(TransportException.class, () -> replay.toTopic(other).run(Patience.limit()));

      assertTrue(refused.toString().contains("is not known to read"), refused::toString);
      assertEquals(1, replay.toTopic(topic).run(Patience.limit()).replayed());
    }
  }
}
