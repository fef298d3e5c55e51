// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.kafka;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.Handler;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Kafka's own clients and Bowline on one topic, with the same serializers and a real registry. */
@Tag("long")
final class PlainKafkaClientsIT {
  @AutoClose private static final ApicurioRegistry registry = new ApicurioRegistry();

  private final String topic = "orders-" + UUID.randomUUID();
  private final String address = Servers.kafka().address();

  @ParameterizedTest
  @EnumSource
  void bothWriteTheSameBytesAndReadEachOther(Format format) throws Exception {
    Map<String, Object> properties = new HashMap<>(format.properties(registry.url()));
    properties.put("bootstrap.servers", address.replace("kafka://", ""));
    Object value = format.value("arabica");
    List<String> read = new CopyOnWriteArrayList<>();
    try (KafkaCodec<Object> codec = KafkaCodec.configured(properties);
        Bowline bowline = Patience.connect(address);
        var plain = new KafkaProducer<String, Object>(properties, new StringSerializer(), null)) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(1).groups(topic));
      plain.send(new ProducerRecord<>(topic, "anna", value)).get();
      bowline.producer("shop").open().send(Message.to(topic).key("anna").body(value, codec)).join();
      bowline
          .consumer(topic, topic)
          .start(Handler.typed(codec, (one, _) -> read.add(one.toString())));
      Patience.until("Bowline has read both", () -> read.size() >= 2);
    }

    var stored = firstTwo(properties, new ByteArrayDeserializer());
    assertArrayEquals(stored.get(0).value(), stored.get(1).value());
    assertEquals(
        Format.ofSerializer(stored.get(0).headers()), Format.ofSerializer(stored.get(1).headers()));
    assertEquals(
        read,
        firstTwo(properties, format.deserializer(registry.url())).stream()
            .map(one -> one.value().toString())
            .toList());
    assertTrue(read.get(1).contains("arabica"), read::toString);
  }

  @ParameterizedTest
  @EnumSource(names = {"AVRO_ID_IN_BODY", "PROTOBUF_ID_IN_HEADER"})
  void messagesOutlastARestartOfTheRegistryAndOnlyAnUnknownIdIsDead(Format format) {
    String dead = topic + ".dead";
    Duration pause = Duration.ofMillis(20);
    AtomicInteger calls = new AtomicInteger();
    List<String> read = new CopyOnWriteArrayList<>();
    List<Received> letters = new CopyOnWriteArrayList<>();
    try (KafkaCodec<Object> codec = KafkaCodec.configured(format.properties(registry.url()));
        Bowline bowline = Patience.connect(address)) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(1).groups(topic).deadLetters(dead));
      Message good = Message.to(topic).key("anna").body(format.value("arabica"), codec);
      List<Message> sent = List.of(good.id("1"), format.withUnknownId(good).id("2"), good.id("3"));
      assertEquals(List.of(), bowline.producer("shop").open().sendAll(sent).join().unconfirmed());
      bowline.consumer(dead, dead).start(letters::add);

      registry.kill();
      try {
        bowline
            .consumer(topic, topic)
            .deadLetters(dead)
            .retry(Retry.attempts(2).backoff(pause, pause))
            .start(message -> {
              calls.incrementAndGet();
              message.body(codec);
              read.add(message.id());
            });
        Patience.until(
            "there are more calls than all have attempts",
            () -> calls.get() > 6 || !letters.isEmpty());
      } finally {
        registry.start();
      }
      Patience.until("all have ended", () -> read.size() + letters.size() >= sent.size());
    }

    assertEquals(List.of("1", "3"), read);
    assertEquals("1", letters.getFirst().headers().get(DeadLetterHeaders.ATTEMPTS));
  }

  @Test
  void repeatedAndNullHeadersAreStoredAsByThePlainClient() throws Exception {
    Map<String, Object> properties = Map.of("bootstrap.servers", address.replace("kafka://", ""));
    try (KafkaCodec<String> codec = KafkaCodec.of(new RepeatingSerializer(), null);
        Bowline bowline = Patience.connect(address);
        var plain =
            new KafkaProducer<>(properties, new StringSerializer(), new RepeatingSerializer())) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(1));
      plain.send(new ProducerRecord<>(topic, "anna", "arabica")).get();
      bowline
          .producer("shop")
          .open()
          .send(Message.to(topic).key("anna").body("arabica", codec))
          .join();
    }

    var stored = firstTwo(properties, new ByteArrayDeserializer());
    assertEquals(
        Format.ofSerializer(stored.get(0).headers()), Format.ofSerializer(stored.get(1).headers()));
  }

  private <T> List<ConsumerRecord<String, T>> firstTwo(
      Map<String, Object> properties, Deserializer<T> deserializer) {
    List<ConsumerRecord<String, T>> records = new ArrayList<>();
    try (var plain = new KafkaConsumer<>(properties, new StringDeserializer(), deserializer)) {
      plain.assign(List.of(new TopicPartition(topic, 0)));
      plain.seekToBeginning(plain.assignment());
      Patience.until(
          "the plain consumer has read both",
          () -> {
            plain.poll(Duration.ofMillis(50)).forEach(records::add);
            return records.size() >= 2;
          });
    }
    return records.subList(0, 2);
  }
}
