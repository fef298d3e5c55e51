// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.DryRunning;
import io.bowline.transport.Loss;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.Transports;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Retention, truncation and deleted topics: what is reported, and where reading continues. */
class KafkaLossIT {
  private final PlainKafka kafka = new PlainKafka(Servers.kafka().address());
  private final Transport transport = open(Map.of());
  private final String topic = PlainKafka.name();
  private final String group = topic + "-g";
  private final TopicPartition first = new TopicPartition(topic, 0);

  Map<String, String> properties() {
    return Map.of();
  }

  private Transport open(Map<String, String> more) {
    Map<String, String> all = new HashMap<>(properties());
    all.putAll(more);
    return Transports.open(Patience.config(Servers.kafka().address()).properties(all));
  }

  @AfterEach
  void close() {
    transport.close();
    kafka.close();
  }

  private void create(int lanes) {
    transport.admin().ensure(TopicSpec.of(topic).lanes(lanes));
  }

  private void createAgain(int lanes) {
    kafka.delete(topic);
    PlainKafka.await(() -> kafka.committed(group, topic, 0) == null);
    create(lanes);
  }

  private Member join() {
    return new Member(transport, topic, group);
  }

  /** Stores these in lane 0, and lets the group process them. */
  private OffsetAndMetadata process(String... texts) {
    kafka.store(topic, 0, texts);
    try (Member member = join()) {
      member.receive(texts);
      member.acceptAll();
    }
    return Objects.requireNonNull(kafka.committed(group, topic, 0));
  }

  private void expire(long before) {
    PlainKafka.get(
        kafka.admin.deleteRecords(Map.of(first, RecordsToDelete.beforeOffset(before))).all());
  }

  private void commit(OffsetAndMetadata offset) {
    PlainKafka.get(kafka.admin.alterConsumerGroupOffsets(group, Map.of(first, offset)).all());
  }

  private boolean isCommitted(long offset) {
    OffsetAndMetadata committed = kafka.committed(group, topic, 0);
    return committed != null && committed.offset() == offset;
  }

  /** A member receives exactly these and accepts none; returns the member, closed. */
  private Member receives(String... texts) {
    try (Member member = join()) {
      assertEquals(List.of(texts), member.receive(texts));
      return member;
    }
  }

  @Test
  void aMemberThatOnlyLooksLeavesALossToTheNext() {
    create(1);
    process("a");
    kafka.store(topic, 0, "b", "c");
    expire(2);
    try (Member looking = join()) {
      looking.subscription.capability(DryRunning.class).ifPresent(DryRunning::beginDryRun);
      looking.receive("c");
      assertEquals(List.of("0 RETENTION 1"), looking.missed());
    }
    assertEquals(List.of("0 RETENTION 1"), receives("c").missed());
  }

  /** The last offset is the marker of a transaction, for which no record arrives. */
  @Test
  void aCursorReportsALossAndEndsWithoutMovingTheGroup() {
    create(1);
    kafka.store(topic, 0, "a", "b");
    kafka.storeInTransaction(topic, "c");
    PlainKafka.await(() -> kafka.end(topic, 0) == 4);
    commit(new OffsetAndMetadata(0));
    expire(1);
    List<String> positions = new ArrayList<>();
    try (BacklogCursor cursor = transport.admin().browse(topic, group).orElseThrow()) {
      PlainKafka.await(() -> {
        cursor.next(Duration.ofMillis(100)).forEach(read -> positions.add(read.position()));
        return cursor.isAtEnd();
      });
      assertEquals(List.of(1L), cursor.losses().stream().map(Loss::messages).toList());
    }
    assertEquals(List.of("1", "2"), positions);
    assertTrue(isCommitted(0));
  }

  @Test
  void retentionThatPassedAStoppedGroupIsReportedOnce() {
    create(1);
    process("a");
    kafka.store(topic, 0, "b", "c", "d");
    expire(3);
    Member member = receives("d");
    assertEquals(List.of("0 RETENTION 2"), member.missed());
    assertTrue(member.losses.get(0).detail().contains("offsets 1 to 2"), member.losses::toString);
    assertEquals(List.of(), receives("d").missed());
  }

  @Test
  void membersAgreeOnTheIncidentOfALossAndTheNextLossHasAnother() {
    create(1);
    OffsetAndMetadata committed = process("a");
    kafka.store(topic, 0, "b", "c", "d", "e");
    expire(2);
    Loss loss = receives("c", "d", "e").losses.get(0);
    commit(committed); // as if the member had crashed before its commit
    expire(3);
    assertEquals(loss.incident(), receives("d", "e").losses.get(0).incident());
    expire(4);
    assertNotEquals(loss.incident(), receives("e").losses.get(0).incident());
  }

  @Test
  void retentionThatEmptiedALaneIsReportedOnce() {
    create(1);
    process("a");
    kafka.store(topic, 0, "b", "c");
    expire(3);
    try (Member member = join()) {
      member.pollUntil(() -> !member.losses.isEmpty());
      assertEquals(List.of("0 RETENTION 2"), member.missed());
    }
    kafka.store(topic, 0, "d");
    assertEquals(List.of(), receives("d").missed());
  }

  @Test
  void retentionThatPassesARunningMemberIsReportedAndVoidsNoDelivery() {
    create(2);
    kafka.store(topic, 0, "a");
    try (Transport batchByBatch = open(Map.of("max.partition.fetch.bytes", "1"));
        Member member = new Member(batchByBatch, topic, group)) {
      member.receive("a");
      member.subscription.poll(0, Duration.ZERO);
      kafka.store(topic, 0, "b", "c", "d", "e"); // a pending fetch may return "b"
      kafka.store(topic, 1, "healthy");
      expire(4);
      int received = member.receive("e", "healthy").size();
      assertEquals(List.of("0 RETENTION " + (6 - received)), member.missed());
      assertTrue(isCommitted(0), "a is not accepted yet");
      member.acceptAll();
      member.pollUntil(() -> isCommitted(5));
    }
  }

  @Test
  void retentionIsReportedToAGroupThatHadProcessedNothing() {
    create(1);
    kafka.store(topic, 0, "a", "b");
    receives("a", "b");
    expire(1);
    assertEquals(List.of("0 RETENTION 1"), receives("b").missed());
  }

  @Test
  void messagesThatExpiredBeforeAGroupExistedAreNoLoss() {
    create(1);
    kafka.store(topic, 0, "a", "b");
    expire(1);
    assertEquals(List.of(), receives("b").missed());
  }

  @Test
  void anExpiredTransactionMarkerIsNoLoss() {
    create(1);
    kafka.storeInTransaction(topic, "a");
    try (Member member = join()) {
      member.receive("a");
      member.acceptAll();
    }
    kafka.store(topic, 0, "b");
    expire(2);
    assertEquals(List.of(), receives("b").missed());
  }

  @Test
  void aLogThatEndsBeforeTheCommitIsReportedOnceAndReadWhole() {
    create(1);
    OffsetAndMetadata committed = process("a", "b");
    commit(new OffsetAndMetadata(9, committed.leaderEpoch(), committed.metadata()));
    assertEquals(List.of("0 TRUNCATION 0"), receives("a", "b").missed());
    assertEquals(List.of(), receives("a", "b").missed());
  }

  @Test
  void aTopicCreatedAgainUnderARunningMemberIsReportedOnceForItsFormerLanes() {
    create(2);
    kafka.store(topic, 0, "a", "b", "c");
    try (Member member = join()) {
      member.receive("c");
      member.acceptAll();
      member.pollUntil(() -> isCommitted(3));
      createAgain(3);
      for (int lane = 0; lane < 3; lane++) {
        kafka.store(topic, lane, "new" + lane);
      }
      member.pollUntil(() -> member.losses.size() >= 2);
      member.receive("new0", "new1", "new2");
      assertEquals(List.of("0 DELETION 0", "1 DELETION 0"), member.missed());
    }
    try (Member member = join()) {
      member.receive("new0", "new1", "new2");
      assertEquals(List.of(), member.missed());
    }
  }

  @Test
  void aCommitWithAHigherLeaderEpochDoesNotStallTheNextTopic() {
    create(1);
    process("a");
    String id =
        Objects.requireNonNull(
                PlainKafka.get(kafka.admin.describeTopics(List.of(topic)).allTopicNames())
                    .get(topic))
            .topicId()
            .toString();
    String cluster = PlainKafka.get(kafka.admin.describeCluster().clusterId());
    createAgain(1);
    kafka.store(topic, 0, "x", "y");
    // As released versions commit.
    commit(new OffsetAndMetadata(1, Optional.of(5), "bowline-topic=" + id + "@" + cluster));
    assertEquals(List.of("0 DELETION 0"), receives("x", "y").missed());
    assertEquals(List.of(), receives("x", "y").missed());
  }

  @Test
  void aPlainClientsCommitWithAHigherLeaderEpochDoesNotStallTheTopic() {
    create(1);
    kafka.store(topic, 0, "x", "y");
    commit(new OffsetAndMetadata(1, Optional.of(5), ""));
    assertEquals(List.of("0 DELETION 0"), receives("x", "y").missed());
  }

  @Test
  void theBacklogIgnoresTheCommitsThatMembersIgnore() {
    create(1);
    OffsetAndMetadata old = process("a");
    createAgain(1);
    kafka.store(topic, 0, "x");
    for (OffsetAndMetadata stale : List.of(old, new OffsetAndMetadata(1, Optional.of(5), ""))) {
      commit(stale);
      assertEquals(1, transport.admin().backlog(topic, group).messages(), stale::toString);
    }
  }

  @Test
  void aPlainClientsCommitIsContinued() {
    create(1);
    kafka.store(topic, 0, "x", "y");
    commit(new OffsetAndMetadata(1, Optional.of(0), ""));
    assertEquals(List.of(), receives("y").missed());
  }

  /** The coordinator does not return a commit while a transaction has another one pending. */
  @Test
  @Tag("long")
  void aLaneWaitsUntilItsCommitIsKnownAndOthersAreRead() {
    create(2);
    OffsetAndMetadata old = process("a");
    createAgain(2);
    kafka.store(topic, 0, "x", "y");
    kafka.store(topic, 1, "healthy");
    commit(old);
    try (KafkaProducer<byte[], byte[]> plain = kafka.producer(Map.of("transactional.id", group))) {
      plain.initTransactions();
      plain.beginTransaction();
      plain.sendOffsetsToTransaction(Map.of(first, old), outsider());
      try (Member member = join()) {
        assertEquals(List.of("healthy"), member.receive("healthy"));
        plain.abortTransaction();
        assertEquals(List.of("healthy", "x", "y"), member.receive("y"));
      }
    }
  }

  private ConsumerGroupMetadata outsider() {
    String hosts = Servers.kafka().address().replace("kafka://", "");
    try (KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(
            Map.of("bootstrap.servers", hosts, "group.id", group),
            new ByteArrayDeserializer(),
            new ByteArrayDeserializer())) {
      return consumer.groupMetadata();
    }
  }
}
