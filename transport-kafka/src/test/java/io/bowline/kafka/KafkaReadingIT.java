// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.Transports;
import io.bowline.transport.engine.Connected;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Where reading starts and continues, and what plain clients wrote: Kafka's own, beside the kit.
 */
final class KafkaReadingIT {
  private static final Duration WAIT = Duration.ofMillis(100);

  private final TransportConfig config =
      Patience.config(Servers.kafka().address()).properties(Map.of("metadata.max.age.ms", "500"));
  private final PlainKafka kafka = new PlainKafka(Servers.kafka().address());
  private final Transport transport = Transports.open(config);
  private final String topic = PlainKafka.name();
  private final String group = topic + "-g";

  @AfterEach
  void close() {
    transport.close();
    kafka.close();
  }

  private void store(int lane, String... texts) {
    assertTrue(lane < transport.lanes(topic)); // as a producer asks before its first send
    for (String text : texts) {
      transport.send(PlainKafka.message(topic, lane, null, text)).join();
    }
  }

  private Subscription subscribe() {
    return transport.subscribe(new SubscriptionSpec(topic, group, 100), new Silent());
  }

  /** Polls until so many came, and a little longer. */
  private static List<Delivery> read(Subscription subscription, int count) {
    List<Delivery> got = new ArrayList<>();
    PlainKafka.await(() -> {
      List<Delivery> some = subscription.poll(10, WAIT);
      got.addAll(some);
      return got.size() >= count && some.isEmpty();
    });
    return got;
  }

  private static List<String> texts(List<Delivery> deliveries) {
    return deliveries.stream().map(delivery -> new String(delivery.body(), UTF_8)).toList();
  }

  private void readAndAccept(int count) {
    try (Subscription subscription = subscribe()) {
      read(subscription, count).forEach(subscription::accept);
    }
  }

  @Test
  void aNewGroupStartsAtTheOldestAndAnOldOneWhereItWas() {
    transport.admin().ensure(TopicSpec.of(topic).lanes(1));
    store(0, "a", "b");
    readAndAccept(2);
    store(0, "c");
    try (Subscription subscription = subscribe()) {
      assertEquals(List.of("c"), texts(read(subscription, 1)));
    }
  }

  @Test
  void aNewPartitionOfAKnownGroupIsReadFromItsBeginning() {
    transport.admin().ensure(TopicSpec.of(topic).lanes(1));
    store(0, "a");
    readAndAccept(1);
    PlainKafka.get(kafka.admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(2))).all());
    try (KafkaProducer<byte[], byte[]> plain = kafka.producer(Map.of())) {
      PlainKafka.write(plain, new ProducerRecord<>(topic, 1, null, "early".getBytes(UTF_8)));
    }
    try (Subscription subscription = subscribe()) {
      assertEquals(List.of("early"), texts(read(subscription, 1)));
    }
  }

  @Test
  void partitionsAddedUnderARunningConsumerAreReadFromTheirBeginning() {
    transport.admin().ensure(TopicSpec.of(topic).lanes(1));
    store(0, "a");
    Set<String> done = ConcurrentHashMap.newKeySet();
    ReliableConsumer consumer =
        new ConsumerBuilder(new Connected(transport, config, _ -> {}), topic, group)
            .start(message -> done.add(message.text()));
    try (KafkaProducer<byte[], byte[]> plain = kafka.producer(Map.of())) {
      PlainKafka.await(() -> done.contains("a"));
      PlainKafka.get(
          kafka.admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(3))).all());
      for (int i = 0; i < 30; i++) { // at once: before the group has heard of their partitions
        byte[] text = ("early" + i).getBytes(UTF_8);
        PlainKafka.write(plain, new ProducerRecord<>(topic, i % 3, null, text));
      }
      PlainKafka.await(() -> done.size() == 31);
    } finally {
      assertEquals(31, consumer.close(Patience.limit()).settled());
    }
  }

  @Test
  void recordsOfAPlainClientAreRead() {
    transport.admin().ensure(TopicSpec.of(topic).lanes(1));
    try (KafkaProducer<byte[], byte[]> plain = kafka.producer(Map.of())) {
      PlainKafka.write(plain, new ProducerRecord<>(topic, 0, null, "bare".getBytes(UTF_8)));
      PlainKafka.write(
          plain, new ProducerRecord<>(topic, 0, new byte[] {0, 0, 1, (byte) 0xff}, null));
    }
    try (Subscription subscription = subscribe()) {
      List<Delivery> two = read(subscription, 2);
      assertNull(two.get(0).key());
      assertEquals(Map.of(), two.get(0).headers());
      assertEquals(topic + "/0/0", two.get(0).nativeId());
      assertEquals("0x000001ff", two.get(1).key());
      assertEquals(0, two.get(1).body().length);
      assertEquals("1", two.get(1).position());
    }
  }

  @Test
  void aTopicMadeAnewUnderAKnownGroupIsReportedAndReadWhole() {
    transport.admin().ensure(TopicSpec.of(topic).lanes(1));
    store(0, "a", "b", "c");
    readAndAccept(3);
    OffsetAndMetadata committed = kafka.committed(group, topic, 0);
    kafka.delete(topic);
    transport.admin().ensure(TopicSpec.of(topic).lanes(1));
    PlainKafka.await(() -> kafka.end(topic, 0) == 0);
    // By a client that never knew the topic before: ours may have to look it up once more.
    try (KafkaProducer<byte[], byte[]> plain = kafka.producer(Map.of())) {
      PlainKafka.write(plain, new ProducerRecord<>(topic, 0, null, "new".getBytes(UTF_8)));
    }
    if (committed != null) {
      // Kafka forgets the offsets of a deleted topic, sooner or later; here it did not yet.
      commit(new OffsetAndMetadata(committed.offset())); // as version 1 commits
    }
    try (Member member = new Member(transport, topic, group)) {
      assertEquals(List.of("new"), member.receive("new"));
      assertEquals(List.of("0 TRUNCATION 0"), member.missed());
    }
  }

  private void commit(OffsetAndMetadata offset) {
    TopicPartition partition = new TopicPartition(topic, 0);
    PlainKafka.get(kafka.admin.alterConsumerGroupOffsets(group, Map.of(partition, offset)).all());
  }

  /** Deletes the topic, and creates another of its name with more messages than that one had. */
  private Set<String> makeAnewAndLonger() {
    kafka.delete(topic);
    transport.admin().ensure(TopicSpec.of(topic).lanes(1));
    PlainKafka.await(() -> kafka.end(topic, 0) == 0);
    Set<String> written = new HashSet<>();
    try (KafkaProducer<byte[], byte[]> plain = kafka.producer(Map.of())) {
      for (int i = 0; i < 9; i++) {
        written.add("new" + i);
        PlainKafka.write(plain, new ProducerRecord<>(topic, 0, null, ("new" + i).getBytes(UTF_8)));
      }
    }
    return written;
  }

  private static void awaitTexts(Subscription subscription, Set<String> wanted) {
    Set<String> got = new HashSet<>();
    PlainKafka.await(() -> {
      got.addAll(texts(subscription.poll(10, WAIT)));
      return got.equals(wanted);
    });
  }

  @Test
  void aTopicMadeAnewUnderARunningConsumerIsReadWhole() {
    transport.admin().ensure(TopicSpec.of(topic).lanes(1));
    store(0, "a", "b", "c");
    try (Subscription subscription = subscribe()) {
      read(subscription, 3).forEach(subscription::accept);
      subscription.poll(0, WAIT);
      awaitTexts(subscription, makeAnewAndLonger());
    }
  }

  @Test
  void aCommitForADeletedTopicSkipsNothingOfTheNextOne() {
    transport.admin().ensure(TopicSpec.of(topic).lanes(1));
    store(0, "a", "b", "c");
    readAndAccept(3);
    OffsetAndMetadata committed = Objects.requireNonNull(kafka.committed(group, topic, 0));
    Set<String> written = makeAnewAndLonger();
    commit(committed); // late, or not forgotten yet
    try (Subscription subscription = subscribe()) {
      awaitTexts(subscription, written);
    }
  }

  @Test
  void anOpenTransactionIsNamedAsWhatHoldsMessagesBack() {
    transport.admin().ensure(TopicSpec.of(topic).lanes(1));
    store(0, "a");
    readAndAccept(1);
    assertEquals("", transport.admin().backlog(topic, group).heldBack());
    try (KafkaProducer<byte[], byte[]> plain = kafka.producer(Map.of("transactional.id", group))) {
      plain.initTransactions();
      plain.beginTransaction();
      PlainKafka.write(plain, new ProducerRecord<>(topic, 0, null, "half".getBytes(UTF_8)));
      store(0, "b", "c");
      String why = transport.admin().backlog(topic, group).heldBack();
      assertTrue(why.contains("lanes [0]") && why.contains("open transaction"), why);
      plain.abortTransaction();
    }
  }

  @Test
  void messagesOfATransactionThatWasGivenUpAreNotRead() {
    transport.admin().ensure(TopicSpec.of(topic).lanes(1));
    try (KafkaProducer<byte[], byte[]> plain = kafka.producer(Map.of("transactional.id", group))) {
      plain.initTransactions();
      plain.beginTransaction();
      PlainKafka.write(plain, new ProducerRecord<>(topic, 0, null, "never".getBytes(UTF_8)));
      plain.abortTransaction();
      plain.beginTransaction();
      PlainKafka.write(plain, new ProducerRecord<>(topic, 0, null, "once".getBytes(UTF_8)));
      plain.commitTransaction();
    }
    try (Subscription subscription = subscribe()) {
      List<Delivery> got = read(subscription, 1);
      assertEquals(List.of("once"), texts(got));
      assertTrue(subscription.accept(got.getFirst()));
      subscription.poll(0, WAIT);
      PlainKafka.await(() -> {
        subscription.poll(1, WAIT);
        OffsetAndMetadata committed = kafka.committed(group, topic, 0);
        return committed != null && committed.offset() == kafka.end(topic, 0);
      });
    }
  }

  private static final class Silent implements LaneListener {
    @Override
    public void assigned(Set<Integer> lanes) {}

    @Override
    public void revoking(Set<Integer> lanes) {}

    @Override
    public void lost(Set<Integer> lanes) {}
  }

  private boolean startAtNewest(String of) {
    return TransportCapabilityLookup.groupStarting(transport)
        .start(new SubscriptionSpec(of, group, 100), Optional.empty());
  }

  @Test
  @Tag("long")
  void aPartitionThatIsAddedAfterTheStartOfAGroupIsReadWhole() {
    transport.admin().ensure(TopicSpec.of(topic).lanes(1));
    store(0, "old");
    assertTrue(startAtNewest(topic));
    PlainKafka.get(kafka.admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(2))).all());
    try (KafkaProducer<byte[], byte[]> plain = kafka.producer(Map.of())) {
      PlainKafka.write(plain, new ProducerRecord<>(topic, 1, null, "added".getBytes(UTF_8)));
    }
    assertFalse(startAtNewest(topic));
    try (Subscription subscription = subscribe()) {
      assertEquals(List.of("added"), texts(read(subscription, 1)));
    }
  }

  @Test
  @Tag("long")
  void aGroupWithMembersOnAnotherTopicStartsAtTheNewestMessage() {
    String other = PlainKafka.name();
    transport.admin().ensure(TopicSpec.of(topic).lanes(1));
    transport.admin().ensure(TopicSpec.of(other).lanes(1));
    store(0, "old");
    try (Bowline bowline = Patience.connect(Servers.kafka().address())) {
      CompletableFuture<String> joined = new CompletableFuture<>();
      bowline.consumer(other, group).start(message -> joined.complete(message.text()));
      bowline.producer("shop").open().send(Message.to(other).text("any")).join();
      PlainKafka.await(joined::isDone);

      CompletableFuture<String> first = new CompletableFuture<>();
      bowline.consumer(topic, group).fromNewest().start(message -> first.complete(message.text()));
      store(0, "new");

      PlainKafka.await(first::isDone);
      assertEquals("new", first.join());
    }
  }
}
