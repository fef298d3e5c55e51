// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.audit.AuditMode;
import io.bowline.audit.Audited;
import io.bowline.audit.Finding.Status;
import io.bowline.audit.TopicAudit;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Provisioning.Part.State;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TopicStorage;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Transports;
import io.bowline.transport.engine.BatchingAdmin;
import io.bowline.transport.engine.TopicAuditor;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import javax.management.JMException;
import javax.management.ObjectName;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Audits and provisionings that ask for all their topics together. */
final class KafkaManyTopicsIT {
  private final String clientId = PlainKafka.name();
  private final PlainKafka kafka = new PlainKafka(Servers.kafka().address());
  private final Bowline bowline =
      Bowline.at(Servers.kafka().address())
          .connectTimeout(Patience.connect())
          .property("client.id", clientId)
          .connect();

  @AfterEach
  void close() {
    bowline.close();
    kafka.close();
  }

  /** Creates a topic with a group of its own name, and with a dead-letter topic. */
  private Audited createTopic(Duration retention) {
    String topic = PlainKafka.name();
    bowline.admin().ensure(specOf(topic), TopicStorage.defaults().retention(retention));
    return useOf(topic);
  }

  private static TopicSpec specOf(String topic) {
    return TopicSpec.of(topic).lanes(2).deadLetters(topic + ".dead");
  }

  private static Audited useOf(String topic) {
    return Audited.topic(topic).groups(topic).deadLetters(topic + ".dead");
  }

  private void write(Audited use, Duration age) {
    try (KafkaProducer<byte[], byte[]> plain = kafka.producer(Map.of())) {
      long time = System.currentTimeMillis() - age.toMillis();
      PlainKafka.write(
          plain, new ProducerRecord<>(use.topic(), 0, time, null, "x".getBytes(UTF_8)));
    }
  }

  private long countRequests() throws JMException {
    ObjectName client =
        new ObjectName("kafka.admin.client:type=admin-client-metrics,client-id=" + clientId);
    Object total = ManagementFactory.getPlatformMBeanServer().getAttribute(client, "request-total");
    return ((Number) total).longValue();
  }

  @Test
  void theRequestsOfAnAuditDoNotGrowWithItsTopics() throws JMException {
    List<Audited> uses =
        IntStream.range(0, 8).mapToObj(_ -> createTopic(Duration.ofDays(1))).toList();
    for (Audited use : uses) {
      kafka.store(use.topic(), 0, "read", "unread");
      kafka.commit(use.topic(), use.topic(), 1);
    }
    long before = countRequests();
    List<TopicAudit> audits = bowline.audit(uses).topics();
    long requests = countRequests() - before;
    assertTrue(requests <= 25, "requests: " + requests);
    audits.forEach(one -> assertEquals("backlog: 1 (AT_MOST)", one.finding("group").read()));
  }

  @Test
  void eachTopicHasTheFindingsOfAnAuditOfItsOwn() {
    Audited behind = createTopic(Duration.ofHours(2));
    Audited caughtUp = createTopic(Duration.ofHours(2));
    Audited keptLonger = createTopic(Duration.ofHours(4));
    List.of(behind, caughtUp, keptLonger).forEach(use -> write(use, Duration.ofMinutes(70)));
    kafka.commit(caughtUp.topic(), caughtUp.topic(), 1);
    List<Audited> uses =
        List.of(
            useOf(PlainKafka.name()),
            behind,
            Audited.topic("not a name"),
            caughtUp,
            keptLonger.parking(behind.topic()),
            caughtUp.groups(caughtUp.topic(), "new"));

    List<TopicAudit> together = bowline.audit(AuditMode.WARN, uses).topics();

    assertEquals(
        uses.stream().map(use -> TopicAuditor.auditDespiteFailures(bowline.admin(), use)).toList(),
        together);
    assertEquals(Status.UNVERIFIABLE, together.get(0).finding("settings").status());
    assertEquals(Status.FAIL, together.get(1).finding("backlog-age").status());
    assertEquals(Status.PASS, together.get(3).finding("backlog-age").status());
    assertEquals(Status.PASS, together.get(4).finding("backlog-age").status());
    assertEquals(Status.FAIL, together.get(5).finding("backlog-age").status());
    assertEquals(
        assertThrows(TransportException.class, () -> bowline.admin().audit("not a name"))
            .getMessage(),
        assertThrows(TransportException.class, () -> bowline.audit(uses.subList(1, 3)))
            .getMessage());
  }

  @Test
  void eachGroupOfABatchHasTheAgeOfItsOwnBacklog() {
    Audited shared = createTopic(Duration.ofDays(1));
    Audited other = createTopic(Duration.ofDays(1));
    write(shared, Duration.ofHours(5));
    write(shared, Duration.ofHours(3));
    write(other, Duration.ofHours(1));
    String ahead = PlainKafka.name();
    String done = PlainKafka.name();
    kafka.commit(ahead, shared.topic(), 1);
    kafka.commit(done, shared.topic(), 2);
    List<Audited> uses = List.of(shared.groups(ahead, shared.topic(), done), other);
    BrokerAdmin batch = BatchingAdmin.openBatchIfOffered(bowline.admin(), uses);

    for (BrokerAdmin admin : List.of(batch, bowline.admin())) {
      List<Long> hours =
          uses.stream()
              .flatMap(
                  use -> use.groups().stream().map(one -> admin.backlogWithAge(use.topic(), one)))
              .map(backlog -> backlog.age().map(Duration::toHours).orElse(-1L))
              .toList();
      assertEquals(List.of(3L, 5L, -1L, 1L), hours);
    }
  }

  @Test
  void aMessageThatArrivesDuringAnAuditIsNoOldBacklog() {
    Audited use = createTopic(Duration.ofHours(2));
    BrokerAdmin batch = BatchingAdmin.openBatchIfOffered(bowline.admin(), List.of(use));
    assertEquals(0, batch.backlog(use.topic(), use.topic()).messages());
    write(use, Duration.ofMinutes(70));
    write(use, Duration.ZERO);
    assertEquals(Status.PASS, TopicAuditor.audit(batch, use).finding("backlog-age").status());
    TopicAudit later = bowline.audit(List.of(use)).topics().getFirst();
    assertEquals(Status.FAIL, later.finding("backlog-age").status());
  }

  @Test
  void whatWasReadForTheStartOfConsumersServesOnlyThatStart() {
    String during = createTopic(Duration.ofDays(1)).topic();
    String after = createTopic(Duration.ofDays(1)).topic();
    try (Transport transport = Transports.open(Patience.config(Servers.kafka().address()))) {
      Runnable starts =
          () -> {
            NewPartitions four = NewPartitions.increaseTo(4);
            PlainKafka.get(kafka.admin.createPartitions(Map.of(during, four, after, four)).all());
            PlainKafka.await(() -> bowline.admin().plan(specOf(after)).lanes() == 4);
            assertEquals(2, transport.countLanes(during));
          };
      ((BatchingAdmin) transport.admin()).startConsumers(Set.of(during, after), starts);
      assertEquals(4, transport.countLanes(after));
    }
  }

  @Test
  void aBatchFindsATopicThatWasCreatedAfterItBegan() {
    Audited existing = createTopic(Duration.ofDays(1));
    TopicSpec late = specOf(PlainKafka.name());
    BrokerAdmin batch =
        BatchingAdmin.openBatchIfOffered(bowline.admin(), List.of(existing, useOf(late.topic())));
    assertEquals(2, batch.plan(late).parts(State.MISSING).size());
    assertEquals(2, batch.ensure(late).parts(State.MADE).size());
    assertEquals(List.of(), batch.plan(late).parts(State.MISSING));
    assertEquals(
        bowline.admin().ensure(specOf(existing.topic())), batch.ensure(specOf(existing.topic())));
  }
}
