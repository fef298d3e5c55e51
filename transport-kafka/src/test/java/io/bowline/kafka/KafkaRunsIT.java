// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryOutboxStore;
import io.bowline.testkit.servers.BrokerServer.Proxied;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Receipt;
import io.bowline.transport.TopicSpec;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A relay has many rows of a key in flight to a distant broker when their topic changes. */
@Tag("long")
final class KafkaRunsIT {
  private final PlainKafka kafka = new PlainKafka(Servers.kafka().address());
  private final InMemoryOutboxStore outbox = new InMemoryOutboxStore("orders");
  private final String topic = PlainKafka.name();
  private final Message small = Message.to(topic).key("k").body(new byte[1_000]);
  private int appended;

  private static Proxied link() {
    Optional<Proxied> proxied = Servers.kafka().proxied();
    assumeTrue(proxied.isPresent(), "this broker has no proxy");
    return proxied.orElseThrow();
  }

  @AfterEach
  void close() {
    Servers.kafka().proxied().ifPresent(link -> link.proxy().forward());
    kafka.close();
  }

  private List<Message> copies(Message message, int count) {
    return IntStream.range(0, count).mapToObj(_ -> message.id("m" + appended++)).toList();
  }

  private void awaitRows(OutboxRelay relay, int rows) {
    Patience.until(rows + " rows wait", () -> outbox.pending().rows() <= rows, relay::health);
  }

  @Test
  void aRefusalWithinARunDuplicatesNoOtherMessage() {
    Message large = small.body(new byte[200_000]);
    Message direct = Message.to(PlainKafka.name()).key("k").text("direct");
    Message relayed = Message.to(PlainKafka.name()).key("other").text("relayed");
    try (Bowline bowline = Patience.connect(link().address());
        Bowline second = Patience.connect(Servers.kafka().address());
        ReliableProducer probe = second.producer("probe").open();
        ReliableProducer healthy = bowline.producer("healthy").open();
        OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer("shop")).start()) {
      for (Message one : List.of(large, direct, relayed)) {
        bowline.admin().ensure(TopicSpec.of(one.topic()).lanes(1));
        outbox.append(copies(one, 10));
      }
      awaitRows(relay, 0);
      kafka.set(topic, "max.message.bytes", "150000");
      PlainKafka.await(() -> probe.send(large).handle((_, failure) -> failure != null).join());
      long before = kafka.end(topic, 0);
      link().proxy().latency(Duration.ofMillis(150));

      List<Message> run = new ArrayList<>(copies(small, 3));
      run.add(large.id("refused"));
      run.addAll(copies(small, 10));
      outbox.append(run);
      List<CompletableFuture<Receipt>> sends = new ArrayList<>();
      PlainKafka.await(() -> {
        sends.add(healthy.send(direct));
        outbox.append(copies(relayed, 10));
        return !outbox.parked(1).isEmpty();
      });

      assertEquals(before + 3, kafka.end(topic, 0));
      assertTrue(outbox.drop(outbox.parked(1).getFirst().token(), "refused", "test"));
      sends.forEach(CompletableFuture::join);
      awaitRows(relay, 0);
      assertEquals(10 + sends.size(), kafka.end(direct.topic(), 0));
      assertEquals(10 + 10L * sends.size(), kafka.end(relayed.topic(), 0));
    }
  }

  @Test
  void rowsKeepTheirOrderInATopicThatIsCreatedAgain() {
    TopicSpec spec = TopicSpec.of(topic).lanes(1);
    try (Bowline bowline = Patience.connect(link().address() + "?batch.size=1024");
        Bowline near = Patience.connect(Servers.kafka().address());
        OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer("shop")).start()) {
      near.admin().ensure(spec);
      for (int round = 0; round < 5; round++) {
        link().proxy().latency(Duration.ofMillis(100));
        long before = kafka.end(topic, 0);
        appendNumbers(2_000);
        PlainKafka.await(() -> kafka.end(topic, 0) > before + 20);
        kafka.delete(topic);
        near.admin().ensure(spec);
        appendNumbers(1);
        PlainKafka.await(() -> kafka.end(topic, 0) > 0);
        link().proxy().forward();
        awaitRows(relay, 0);

        List<Integer> stored = storedNumbers();
        assertEquals(IntStream.range(stored.getFirst(), appended).boxed().toList(), stored);
      }
    }
  }

  @Test
  void aFirstBacklogThatBeginsInAnOutageGetsLargeBatches() throws JMException {
    MBeanServer metrics = ManagementFactory.getPlatformMBeanServer();
    ObjectName runs =
        new ObjectName("kafka.producer:type=producer-metrics,client-id=" + topic + "-outbox-1");
    try (Bowline bowline = Bowline.connect(link().address() + "?client.id=" + topic);
        OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer("shop")).start()) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(1));
      outbox.append(copies(small, 1));
      awaitRows(relay, 0);

      link().proxy().refuseConnections();
      link().proxy().cutAll();
      outbox.append(copies(small, 2_000));
      Patience.until("the backlog has its producer", () -> metrics.isRegistered(runs));
      link().proxy().forward();
      awaitRows(relay, 0);

      double largest = (double) metrics.getAttribute(runs, "batch-size-max");
      assertTrue(largest > 16 << 10, largest + " bytes");
    }
  }

  private void appendNumbers(int count) {
    outbox.append(
        IntStream.range(0, count)
            .mapToObj(_ -> small.id("m" + appended).text("%06d".formatted(appended++)))
            .toList());
  }

  private List<Integer> storedNumbers() {
    long end = kafka.end(topic, 0);
    List<Integer> numbers = new ArrayList<>();
    try (var consumer = kafka.consumer()) {
      consumer.assign(List.of(new TopicPartition(topic, 0)));
      PlainKafka.await(() -> {
        consumer
            .poll(Duration.ofMillis(100))
            .forEach(one -> numbers.add(Integer.valueOf(new String(one.value(), UTF_8))));
        return numbers.size() == end;
      });
    }
    return numbers.stream().distinct().toList();
  }
}
