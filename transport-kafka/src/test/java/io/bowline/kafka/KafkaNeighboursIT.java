// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryOutboxStore;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Transports;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Beside a faulty message or topic, all other sends are confirmed and stored once, in order. */
final class KafkaNeighboursIT {
  private static final int ROUNDS = 1_000;

  private final TransportConfig config =
      Patience.config(Servers.kafka().address()).confirmTimeout(Patience.limit());
  private final PlainKafka kafka = new PlainKafka(Servers.kafka().address());
  private final String topic = PlainKafka.name();
  private final String other = PlainKafka.name();

  @AfterEach
  void close() {
    kafka.close();
  }

  @Test
  void messagesAboveTheLimitOfTheTopicFailAlone() {
    failAlone(Map.of("max.message.bytes", "50000"), message(topic, 0, "k", 60_000));
  }

  @Test
  void messagesAboveTheLimitOfTheClientFailAlone() {
    failAlone(Map.of(), message(topic, 0, "k", 1_100_000));
  }

  @Test
  void messagesWithoutKeyOnACompactedTopicFailAlone() {
    failAlone(Map.of("cleanup.policy", "compact"), message(topic, 0, null, 10));
  }

  @Test
  void aRelayOpensNoProducerForTheApplication() {
    InMemoryOutboxStore outbox = new InMemoryOutboxStore("orders");
    Message order = Message.to(topic).key("k").text("order");
    try (Bowline bowline = Patience.connect(Servers.kafka().address() + "?client.id=" + topic);
        ReliableProducer direct = bowline.producer("direct").open();
        OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer("shop")).start()) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(1));
      outbox.append(List.of(order.id("m1")));
      Patience.until("the row is sent", () -> outbox.pending().rows() == 0, relay::health);
      assertEquals(List.of("-outbox-0"), suffixesOfOpenProducers());

      direct.send(order).join();
      assertEquals(List.of("", "-outbox-0"), suffixesOfOpenProducers());
    }
  }

  private List<String> suffixesOfOpenProducers() {
    String prefix = "kafka-producer-network-thread | " + topic;
    return Thread.getAllStackTraces().keySet().stream()
        .map(Thread::getName)
        .filter(name -> name.startsWith(prefix))
        .map(name -> name.substring(prefix.length()))
        .sorted()
        .toList();
  }

  private void failAlone(Map<String, String> settings, Outgoing bad) {
    NewTopic limited = new NewTopic(topic, 2, (short) 1).configs(settings);
    kafka.create(limited);
    try (Transport transport = Transports.open(config)) {
      prepare(transport, topic);
      prepare(transport, other);
      List<CompletableFuture<Receipt>> sameLane = new ArrayList<>();
      List<CompletableFuture<Receipt>> otherLane = new ArrayList<>();
      List<CompletableFuture<Receipt>> otherTopic = new ArrayList<>();
      List<CompletableFuture<Receipt>> refused = new ArrayList<>();
      for (int i = 0; i < ROUNDS; i++) {
        sameLane.add(transport.send(message(topic, 0, "k", 1_000)));
        otherLane.add(transport.send(message(topic, 1, "k", 1_000)));
        otherTopic.add(transport.send(message(other, 0, "k", 1_000)));
        if (i % 50 == 10) {
          refused.add(transport.send(bad));
        }
      }
      assertStoredOnceInOrder(sameLane);
      assertStoredOnceInOrder(otherLane);
      assertStoredOnceInOrder(otherTopic);
      refused.forEach(send -> assertTrue(failure(send).isOfMessage(), failure(send)::toString));
    }
  }

  /**
   * If the relay's connection knows the new limit, the later rows wait in the transport. Otherwise
   * the client has them already.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void rowsOfAnOutboxDoNotPassOneThatALoweredLimitRefuses(boolean limitIsKnown) {
    InMemoryOutboxStore outbox = new InMemoryOutboxStore("orders");
    Message small = Message.to(topic).key("k").text("small");
    Message large = small.body(new byte[200_000]);
    try (Bowline bowline = Patience.connect(Servers.kafka().address());
        Bowline second = Patience.connect(Servers.kafka().address());
        ReliableProducer probe = (limitIsKnown ? bowline : second).producer("probe").open();
        OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer("shop")).start()) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(1));
      outbox.append(List.of(large.id("first")));
      Patience.until("it is sent", () -> outbox.pending().rows() == 0, relay::health);
      kafka.set(topic, "max.message.bytes", "150000");
      Patience.until(
          "the limit applies",
          () -> probe.send(large).handle((_, failure) -> failure != null).join());
      long before = kafka.end(topic, 0);

      outbox.append(
          IntStream.range(0, 15).mapToObj(i -> (i == 3 ? large : small).id("m" + i)).toList());
      Patience.until("the key is parked", () -> !outbox.parked(1).isEmpty(), relay::health);
      assertEquals("m3", outbox.parked(1).getFirst().messageId());
      assertEquals(before + 3, kafka.end(topic, 0));

      assertTrue(outbox.drop(outbox.parked(1).getFirst().token(), "m3", "test"));
      Patience.until("the rest is sent", () -> outbox.pending().rows() == 0, relay::health);
      assertEquals(before + 14, kafka.end(topic, 0));
    }
  }

  /** Its messages exceed the client's buffer, and their sends end while the others continue. */
  @Test
  @Tag("long")
  void aDeletedTopicCostsOthersNothing() {
    TransportConfig small =
        config
            .confirmTimeout(Duration.ofSeconds(10))
            .properties(Map.of("buffer.memory", "2000000"));
    try (Transport transport = Transports.open(small)) {
      prepare(transport, topic);
      prepare(transport, other);
      kafka.delete(topic);
      List<CompletableFuture<Receipt>> lost = new ArrayList<>();
      List<CompletableFuture<Receipt>> healthy = new ArrayList<>();
      for (int i = 0; i < ROUNDS; i++) {
        lost.add(transport.send(message(topic, i % 2, "k", 4_000)));
      }
      PlainKafka.await(() -> {
        healthy.add(transport.send(message(other, 0, "k", 1_000)));
        return lost.stream().allMatch(CompletableFuture::isDone);
      });
      healthy.add(transport.send(message(other, 0, "k", 1_000)));
      assertStoredOnceInOrder(healthy);
      assertFalse(failure(lost.get(ROUNDS - 1)).isOfMessage());
    }
  }

  /** Stores one message in each lane. */
  private static void prepare(Transport transport, String name) {
    transport.admin().ensure(TopicSpec.of(name).lanes(2));
    assertEquals(2, transport.lanes(name));
    transport.send(message(name, 0, "k", 1)).join();
    transport.send(message(name, 1, "k", 1)).join();
  }

  private static Outgoing message(String name, int lane, @Nullable String key, int bytes) {
    return new Outgoing("m", name, lane, key, Map.of(), new byte[bytes]);
  }

  private static void assertStoredOnceInOrder(List<CompletableFuture<Receipt>> sends) {
    for (int i = 0; i < sends.size(); i++) {
      assertEquals(Integer.toString(i + 1), sends.get(i).join().position());
    }
  }

  private static TransportException failure(CompletableFuture<Receipt> send) {
    CompletionException thrown = assertThrows(CompletionException.class, send::join);
    return assertInstanceOf(TransportException.class, thrown.getCause());
  }
}
