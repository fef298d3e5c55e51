// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.Receipt;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Transports;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Opening, topics and sending, as far as it is Kafka's own: the rest is in the kit. */
final class KafkaTransportIT {
  private final TransportConfig config = Patience.config(Servers.kafka().address());
  private final PlainKafka kafka = new PlainKafka(Servers.kafka().address());
  private final String topic = PlainKafka.name();

  @AfterEach
  void close() {
    kafka.close();
  }

  @Test
  void aPlainClientReadsOurs() {
    try (Transport transport = Transports.open(config);
        KafkaConsumer<byte[], byte[]> plain = kafka.consumer()) {
      transport.admin().ensure(TopicSpec.of(topic).lanes(2));
      assertEquals(2, transport.lanes(topic)); // as a producer asks before its first send
      transport.send(PlainKafka.message(topic, 1, "key", "body")).join();
      plain.assign(List.of(new TopicPartition(topic, 1)));
      List<ConsumerRecord<byte[], byte[]>> got = new ArrayList<>();
      PlainKafka.await(() -> {
        plain.poll(Duration.ofMillis(100)).forEach(got::add);
        return !got.isEmpty();
      });
      assertArrayEquals("key".getBytes(UTF_8), got.getFirst().key());
      assertArrayEquals("body".getBytes(UTF_8), got.getFirst().value());
      assertArrayEquals("v".getBytes(UTF_8), got.getFirst().headers().lastHeader("h").value());
    }
  }

  @Test
  void aPropertyThatBreaksAPromiseIsRefusedBeforeAnythingIsOpened() {
    TransportException refused =
        assertThrows(
            TransportException.class,
            () -> Transports.open(config.properties(Map.of("acks", "1"))));
    assertEquals(Verdict.REFUSED, refused.verdict());
    assertTrue(String.valueOf(refused.getMessage()).contains("acks=1"), refused.getMessage());
  }

  @Test
  void aSettingThatTheClientRefusesIsRefusedWithItsWords() {
    TransportException refused =
        assertThrows(
            TransportException.class,
            () -> Transports.open(config.properties(Map.of("compression.type", "best"))));
    assertEquals(Verdict.REFUSED, refused.verdict());
    String message = String.valueOf(refused.getMessage());
    assertTrue(message.contains("compression.type"), message);
  }

  @Test
  void aHostWithoutAddressIsNamed() {
    TransportConfig nowhere =
        TransportConfig.of(BrokerAddress.parse("kafka://no-such-host.invalid:9092"))
            .connectTimeout(Duration.ofSeconds(2));
    TransportException failure =
        assertThrows(TransportException.class, () -> Transports.open(nowhere));
    assertEquals(Verdict.UNKNOWN, failure.verdict());
    String message = String.valueOf(failure.getMessage());
    assertTrue(message.contains("no address is known for no-such-host.invalid"), message);
  }

  @Test
  void aTransportThatFailsToOpenLeavesNoThread() {
    Set<String> before = clientThreads();
    TransportConfig nowhere =
        TransportConfig.of(BrokerAddress.parse("kafka://127.0.0.1:1"))
            .connectTimeout(Duration.ofSeconds(1));
    assertThrows(TransportException.class, () -> Transports.open(nowhere));
    assertThrows(
        TransportException.class,
        () -> Transports.open(config.properties(Map.of("compression.type", "best"))));
    PlainKafka.await(() -> before.containsAll(clientThreads()));
  }

  @Test
  void aClosedTransportLeavesNoThread() {
    Set<String> before = clientThreads();
    Transports.open(config).close();
    PlainKafka.await(() -> before.containsAll(clientThreads()));
  }

  private static Set<String> clientThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .map(Thread::getName)
        .filter(name -> name.startsWith("kafka-") || name.startsWith("bowline-kafka"))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  @Test
  void aTopicIsMadeForDurability() {
    try (Transport transport = Transports.open(config)) {
      transport.admin().ensure(TopicSpec.of(topic).lanes(3));
      ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
      var all = PlainKafka.get(kafka.admin.describeConfigs(List.of(resource)).all());
      assertEquals(
          "false",
          Objects.requireNonNull(all.get(resource)).get("unclean.leader.election.enable").value());
    }
  }

  @Test
  void anotherNumberOfLanesIsRefusedWithBothNumbers() {
    try (Transport transport = Transports.open(config)) {
      transport.admin().ensure(TopicSpec.of(topic).lanes(3));
      TransportException refused =
          assertThrows(
              TransportException.class,
              () -> transport.admin().ensure(TopicSpec.of(topic).lanes(7)));
      assertEquals(Verdict.REFUSED, refused.verdict());
      String message = String.valueOf(refused.getMessage());
      assertTrue(message.contains("is 3, not 7"), message);
    }
  }

  @Test
  void topicsAreListedWithoutKafkasOwn() {
    try (Bowline bowline = Patience.connect(Servers.kafka().address())) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(1));
      bowline.consumer(topic, topic + "-g").start(_ -> {}).close();
      List<String> topics = bowline.admin().topics();
      assertTrue(topics.contains(topic), topics::toString);
      assertFalse(topics.contains("__consumer_offsets"), topics::toString);
    }
  }

  @Test
  void aTopicMadeAnewIsCountedAnew() {
    TransportConfig impatient = config.confirmTimeout(Duration.ofSeconds(3));
    try (Transport transport = Transports.open(impatient)) {
      transport.admin().ensure(TopicSpec.of(topic).lanes(4));
      assertEquals(4, transport.lanes(topic));
      kafka.delete(topic);
      transport.admin().ensure(TopicSpec.of(topic).lanes(2));
      PlainKafka.await(() -> {
        CompletableFuture<Receipt> gone =
            transport.send(PlainKafka.message(topic, 3, null, "to the old lane"));
        return verdict(gone) == Verdict.NOT_STORED;
      });
      assertEquals(2, transport.lanes(topic));
      PlainKafka.await(
          () -> isStored(transport.send(PlainKafka.message(topic, 1, null, "to the new lane"))));
    }
  }

  @Test
  void aProducerGoesOnWithTheLanesOfATopicMadeAnew() {
    Duration soon = Duration.ofSeconds(2);
    try (Bowline bowline =
            Bowline.at(Servers.kafka().address())
                .connectTimeout(Patience.connect())
                .confirmTimeout(soon)
                .connect();
        ReliableProducer producer = bowline.producer("shop").deadline(soon).open()) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(8));
      PlainKafka.await(() -> areConfirmed(producer));
      kafka.delete(topic);
      bowline.admin().ensure(TopicSpec.of(topic).lanes(2));
      PlainKafka.await(() -> areConfirmed(producer));
    }
  }

  /** Whether messages of many keys are all confirmed. */
  private boolean areConfirmed(ReliableProducer producer) {
    List<CompletableFuture<?>> sends = new ArrayList<>();
    for (int key = 0; key < 20; key++) {
      sends.add(producer.send(Message.to(topic).key("k" + key).text("x")).toCompletableFuture());
    }
    return sends.stream()
        .map(send -> send.handle((_, failure) -> failure == null))
        .toList()
        .stream()
        .allMatch(CompletableFuture::join);
  }

  /** The topic has stored a message without key, so the next one is not sent alone. */
  @Test
  void aBadRecordIsRefusedAndItsNeighboursMayBeSentAgain() {
    try (Transport transport = Transports.open(config.properties(Map.of("linger.ms", "200")))) {
      transport.admin().ensure(TopicSpec.of(topic).lanes(1));
      CompletableFuture<Receipt> before;
      CompletableFuture<Receipt> bad;
      CompletableFuture<Receipt> after;
      long end;
      do { // until they go in one batch: a slow machine may send the first or the last alone
        kafka.set(topic, "cleanup.policy", "delete");
        Patience.until(
            "a message without key is stored",
            () -> isStored(transport.send(PlainKafka.message(topic, 0, null, "first"))));
        kafka.set(topic, "cleanup.policy", "compact");
        transport.send(PlainKafka.message(topic, 0, "a", "second")).join();
        end = kafka.end(topic, 0);
        before = transport.send(PlainKafka.message(topic, 0, "a", "before"));
        bad = transport.send(PlainKafka.message(topic, 0, null, "bad"));
        after = transport.send(PlainKafka.message(topic, 0, "b", "after"));
      } while (isStored(before) || isStored(after));
      assertEquals(Verdict.REFUSED, verdict(bad));
      assertEquals(Verdict.NOT_STORED, verdict(before));
      assertEquals(Verdict.NOT_STORED, verdict(after));
      assertEquals(end, kafka.end(topic, 0), "nothing of the batch was stored");
      Patience.until(
          "the next producer is open",
          () -> isStored(transport.send(PlainKafka.message(topic, 0, "a", "before"))));
    }
  }

  @Test
  void aBadRecordChangesNoOrder() {
    createCompacted();
    List<CompletableFuture<Receipt>> good = new ArrayList<>();
    List<CompletableFuture<Receipt>> bad = new ArrayList<>();
    try (Bowline bowline = Patience.connect(config.address() + "?linger.ms=5");
        ReliableProducer producer = bowline.producer("shop").open()) {
      assertEquals(1, bowline.admin().ensure(TopicSpec.of(topic).lanes(1)).lanes());
      for (int i = 0; i < 20_000; i++) {
        good.add(producer.send(Message.to(topic).key("key-" + i % 5).text("" + i)));
        if (i % 5_000 == 2_500) {
          bad.add(producer.send(Message.to(topic).text("bad")));
        }
      }
      good.forEach(CompletableFuture::join);
      bad.forEach(each -> assertFalse(isStored(each)));
    }
    Map<String, Integer> last = new HashMap<>();
    Set<Integer> seen = new HashSet<>();
    for (ConsumerRecord<byte[], byte[]> record : all(20_000)) {
      int number = Integer.parseInt(new String(record.value(), UTF_8));
      if (seen.add(number)) {
        Integer before = last.put(new String(record.key(), UTF_8), number);
        assertTrue(before == null || before < number, () -> number + " came after " + before);
      }
    }
  }

  /** A topic that takes no message without key. */
  private void createCompacted() {
    NewTopic compacted =
        new NewTopic(topic, 1, (short) 1).configs(Map.of("cleanup.policy", "compact"));
    kafka.create(compacted);
  }

  /** All records of lane 0 until so many different ones were read. */
  private List<ConsumerRecord<byte[], byte[]>> all(int different) {
    List<ConsumerRecord<byte[], byte[]>> all = new ArrayList<>();
    Set<String> bodies = new HashSet<>();
    try (KafkaConsumer<byte[], byte[]> consumer = kafka.consumer()) {
      TopicPartition lane = new TopicPartition(topic, 0);
      consumer.assign(List.of(lane));
      consumer.seekToBeginning(List.of(lane));
      Patience.until(
          "all are read",
          () -> {
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(100))) {
              all.add(record);
              bodies.add(new String(record.value(), UTF_8));
            }
            return bodies.size() >= different;
          },
          bodies::size);
    }
    return all;
  }

  @Test
  void closingWithTheInterruptFlagSetClosesInOrder() {
    Transport transport = Transports.open(config);
    transport.admin().ensure(TopicSpec.of(topic).lanes(1));
    assertEquals(1, transport.lanes(topic));
    var send = transport.send(PlainKafka.message(topic, 0, null, "last"));
    Thread.currentThread().interrupt();
    transport.close();
    assertTrue(Thread.interrupted());
    assertEquals("0", send.join().position());
  }

  private static boolean isStored(CompletableFuture<Receipt> send) {
    return send.handle((_, failure) -> failure == null).join();
  }

  private static Verdict verdict(CompletableFuture<Receipt> send) {
    try {
      Receipt receipt = send.join();
      assertFalse(receipt.position().isEmpty());
      throw new AssertionError("confirmed at " + receipt);
    } catch (CompletionException e) {
      return assertInstanceOf(TransportException.class, e.getCause()).verdict();
    }
  }
}
