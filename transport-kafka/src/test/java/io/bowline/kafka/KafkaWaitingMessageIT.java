// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a restart repeats of the messages that were finished behind a waiting one. */
final class KafkaWaitingMessageIT {
  private final PlainKafka kafka = new PlainKafka(Servers.kafka().address());
  private final Bowline bowline = Patience.connect(Servers.kafka().address());
  private final ReliableProducer shop = bowline.producer("shop").open();
  private final String topic = PlainKafka.name();
  private final String group = topic + "-g";

  @BeforeEach
  void createTopic() {
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1));
  }

  @AfterEach
  void close() {
    bowline.close();
    kafka.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void finishedMessagesAreNeitherRepeatedNorMissed(boolean withGapStore) {
    GapStore store = new InMemoryGapStore();
    ConsumerBuilder builder = withGapStore ? consumer().gapStore(store) : consumer();
    send("waits", "a", "b");
    assertEquals(List.of("a", "b"), runUntil("b", builder));
    send("c");
    assertEquals(List.of("c"), runUntil("c", builder));

    List<String> handled = new CopyOnWriteArrayList<>();
    try (ReliableConsumer consumer = builder.start(message -> handled.add(message.text()))) {
      Patience.until("all is committed", () -> committedOffset() == 4);
      awaitGapsFrom(List.of(), consumer);
    }
    assertEquals(List.of("waits"), handled);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLossAmongSkippedMessagesIsStillReported(boolean withGapStore) {
    ConsumerBuilder builder =
        withGapStore ? consumer().gapStore(new InMemoryGapStore()) : consumer();
    // Without a store, checking begins after the third message.
    sendLosing(3, "waits", "a", "b", "lost", "c");
    runUntil("c", builder);

    List<String> handled = new CopyOnWriteArrayList<>();
    try (ReliableConsumer consumer = builder.start(message -> handled.add(message.text()))) {
      Patience.until("all is committed", () -> committedOffset() == 4);
      awaitGapsFrom(List.of(4L), consumer);
    }
    assertEquals(List.of("waits"), handled);
  }

  @Test
  void messagesAreRepeatedIfTheGapStoreHasLostTheirNumbers() {
    send("waits", "a", "b");
    runUntil("b", consumer().gapStore(new InMemoryGapStore()));
    send("c");

    assertEquals(
        List.of("a", "b", "c"), runUntil("c", consumer().gapStore(new InMemoryGapStore())));
  }

  @Test
  void aResetToTheSamePositionRepeatsEverything() {
    send("waits", "a", "b");
    runUntil("b", consumer());
    kafka.commit(group, topic, committedOffset());
    send("c");

    assertEquals(List.of("a", "b", "c"), runUntil("c", consumer()));
  }

  /** The list is up to a second old, so it may still suspect the message that was waiting. */
  private static void awaitGapsFrom(List<Long> firstNumbers, ReliableConsumer consumer) {
    Patience.until(
        "the gaps begin at " + firstNumbers,
        () -> consumer.gaps().stream().map(Gap::from).toList().equals(firstNumbers),
        consumer::gaps);
  }

  private ConsumerBuilder consumer() {
    return bowline.consumer(topic, group);
  }

  private long committedOffset() {
    return Objects.requireNonNull(kafka.committed(group, topic, 0)).offset();
  }

  /** All but the waiting message have one key, so they are handled in order. */
  private static Message order(String topic, String text) {
    return Message.to(topic).key(text.equals("waits") ? "ben" : "anna").text(text);
  }

  private void send(String... texts) {
    for (String text : texts) {
      shop.send(order(topic, text)).join();
    }
  }

  /** Sends messages, and makes the topic again with all but one of them. */
  private void sendLosing(int lostOffset, String... texts) {
    send(texts);
    TopicPartition lane = new TopicPartition(topic, 0);
    List<ConsumerRecord<byte[], byte[]>> records = new CopyOnWriteArrayList<>();
    try (var reader = kafka.consumer()) {
      reader.assign(List.of(lane));
      Patience.until(
          "all are read",
          () -> {
            records.addAll(reader.poll(Duration.ofMillis(100)).records(lane));
            return records.size() == texts.length;
          });
    }
    kafka.delete(topic);
    createTopic();
    try (var writer = kafka.producer(Map.of())) {
      for (var record : records) {
        if (record.offset() != lostOffset) {
          PlainKafka.write(
              writer,
              new ProducerRecord<>(topic, 0, record.key(), record.value(), record.headers()));
        }
      }
    }
  }

  /** Runs a consumer that postpones the waiting message, and returns what it has handled. */
  private static List<String> runUntil(String last, ConsumerBuilder builder) {
    List<String> handled = new CopyOnWriteArrayList<>();
    ReliableConsumer consumer =
        builder.start(message -> {
          if (message.text().equals("waits")) {
            throw new Postponed("the partner is away");
          }
          handled.add(message.text());
        });
    try (consumer) {
      Patience.until(last + " is handled", () -> handled.contains(last));
    }
    return handled;
  }
}
