// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.OutOfTurn;
import io.bowline.kafka.PlainKafka;
import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.retrystore.InMemoryRetryStore;
import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.GrowthConformance;
import io.bowline.testkit.Patience;
import io.bowline.testkit.ServerFixture;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Topics grow on a real Kafka. */
final class KafkaTopicGrowthIT extends GrowthConformance {
  private final String address = Servers.kafka().address();

  @Override
  protected BrokerFixture broker() {
    return new ServerFixture(Servers.kafka()) {
      @Override
      public TransportConfig config() {
        return super.config()
            .properties(Map.of("metadata.max.age.ms", "200", "heartbeat.interval.ms", "200"));
      }
    };
  }

  @Test
  void aCompactedTopicIsRefused() {
    String topic = PlainKafka.name();
    try (Bowline bowline = Patience.connect(address);
        PlainKafka kafka = new PlainKafka(address)) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(2));
      kafka.set(topic, "cleanup.policy", "compact,delete");
      TransportException refused =
          assertThrows(TransportException.class, () -> bowline.admin().grow(topic, 4));
      assertTrue(String.valueOf(refused.getMessage()).contains("compacted"), refused::toString);
      assertEquals(2, bowline.admin().plan(TopicSpec.of(topic)).lanes());
    }
  }

  @Test
  void theRecordIsNoGroupOfTheTopicAndEndsWithIt() {
    TopicSpec topic = TopicSpec.of(PlainKafka.name()).lanes(2);
    try (Bowline bowline = Patience.connect(address);
        PlainKafka kafka = new PlainKafka(address)) {
      BrokerAdmin admin = bowline.admin();
      admin.ensure(topic);
      admin.grow(topic.topic(), 4, Duration.ZERO, (_, _) -> {});
      assertEquals(List.of(), admin.groups(topic.topic()));

      String group = KafkaTopicGrowth.growthRecordGroupOf(topic.topic());
      var record =
          PlainKafka.get(
              kafka.admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata());
      kafka.delete(topic.topic());
      admin.ensure(topic);
      PlainKafka.get(kafka.admin.alterConsumerGroupOffsets(group, record).all());
      assertEquals(Optional.empty(), admin.growable().orElseThrow().growth(topic.topic()));
    }
  }

  @ParameterizedTest(name = "with a retry store: {0}")
  @ValueSource(booleans = {false, true})
  @Tag("long")
  void aMessageOutOfTurnDoesNotBlockTheNewLaneOfItsKey(boolean stores) {
    String topic = PlainKafka.name();
    String key =
        Stream.iterate("k", last -> last + "k")
            .filter(one -> Lanes.of(one, 2) == 1)
            .findFirst()
            .orElseThrow();
    Message message = Message.to(topic).key(key);
    List<String> handled = new CopyOnWriteArrayList<>();
    try (Bowline before = Patience.connect(address)) {
      before.admin().ensure(TopicSpec.of(topic).lanes(1));
      before
          .producer("payments")
          .maxBlock(Patience.limit())
          .open()
          .send(message.text("paid"))
          .join();
      before.admin().grow(topic, 2, Duration.ZERO, (_, _) -> {});
    }
    try (Bowline bowline = Patience.connect(address)) {
      assertEquals(
          1,
          bowline
              .producer("shop")
              .maxBlock(Patience.limit())
              .open()
              .send(message.text("placed"))
              .join()
              .lane());
      ConsumerBuilder consumer = bowline.consumer(topic, topic + "-g");
      if (stores) {
        consumer.retryStore(new InMemoryRetryStore(), Duration.ofMillis(500));
      }
      consumer.start(one -> {
        if (one.text().equals("paid") && handled.isEmpty()) {
          throw new OutOfTurn("The order is not known yet");
        }
        handled.add(one.text());
      });
      Patience.until("both are handled", () -> handled.size() == 2, () -> handled);
    }
    assertEquals(List.of("placed", "paid"), handled);
  }
}
