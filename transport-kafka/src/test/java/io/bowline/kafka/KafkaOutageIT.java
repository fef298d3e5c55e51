// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.kafka.engine.audit.KafkaTopicChecks;
import io.bowline.testkit.BrokerFault;
import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.OutageConformance;
import io.bowline.testkit.Patience;
import io.bowline.testkit.ServerFixture;
import io.bowline.testkit.engine.servers.ExternalServer;
import io.bowline.testkit.servers.LocalKafkaCluster;
import io.bowline.transport.Receipt;
import io.bowline.transport.Transport;
import io.bowline.transport.Transports;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An outage stays local on a real Kafka. No partition of a single broker can fail alone, so this is
 * a cluster whose third node is down: a partition refuses sends while it needs that replica.
 */
final class KafkaOutageIT extends OutageConformance {
  /** With Kafka's default timeouts, so that the two other nodes stay in sync on a busy machine. */
  private final LocalKafkaCluster cluster =
      LocalKafkaCluster.startNew(
          Map.of("broker.session.timeout.ms", "9000", "replica.lag.time.max.ms", "30000"));

  private final PlainKafka kafka = new PlainKafka(cluster.address());

  @AfterAll
  void stopCluster() {
    kafka.close();
    cluster.close();
  }

  @Override
  protected BrokerFixture broker() {
    cluster.kill(3);
    PlainKafka.await(() -> listedNodes().equals(List.of(1, 2)));
    return new ServerFixture(new ExternalServer(cluster.address())) {
      @Override
      public Optional<BrokerFault> topicOutage(String topic) {
        return outage(topic, _ -> true);
      }

      @Override
      public Optional<BrokerFault> laneOutage(String topic, int lane) {
        return outage(topic, one -> one == lane);
      }

      @Override
      public int tooLarge() {
        return 1_100_000;
      }
    };
  }

  /** Each lane of the failing topics keeps a batch in the client; large ones would fill it. */
  @ParameterizedTest
  @ValueSource(strings = {"", "?batch.size=16384"})
  void runsOfAHealthyTopicPassManyFailingTopicsWithAndWithoutLargeBatches(String batches) {
    List<String> failing = Stream.generate(() -> ledByNode1(8, 3)).limit(12).toList();
    String healthy = ledByNode1(4, 2);
    try (Transport transport =
        Transports.open(
            Patience.config(cluster.address() + batches).confirmTimeout(Patience.limit()))) {
      List<CompletableFuture<Receipt>> stuck = new ArrayList<>();
      try {
        failing.forEach(topic -> stuck.addAll(sendRuns(transport, topic, 1)));
        sendRuns(transport, healthy, 500).forEach(CompletableFuture::join);
        assertEquals(List.of(), stuck.stream().filter(CompletableFuture::isDone).toList());
      } finally {
        failing.forEach(topic -> kafka.set(topic, KafkaTopicChecks.MIN_IN_SYNC_SETTING, "1"));
      }
      stuck.forEach(CompletableFuture::join);
    } finally {
      PlainKafka.get(kafka.admin.deleteTopics(failing).all());
    }
  }

  /** Creates a topic that stores nothing without this follower. */
  private String ledByNode1(int lanes, int follower) {
    Map<Integer, List<Integer>> replicas = new HashMap<>();
    IntStream.range(0, lanes).forEach(lane -> replicas.put(lane, List.of(1, follower)));
    NewTopic topic =
        new NewTopic(PlainKafka.name(), replicas)
            .configs(Map.of(KafkaTopicChecks.MIN_IN_SYNC_SETTING, "2"));
    kafka.create(topic);
    return topic.name();
  }

  /** Sends a run of this length to each lane, as an outbox relay does. */
  private static List<CompletableFuture<Receipt>> sendRuns(
      Transport transport, String topic, int length) {
    List<CompletableFuture<Receipt>> sends = new ArrayList<>();
    for (int lane = 0; lane < transport.lanes(topic); lane++) {
      transport.prepareRuns(topic, lane);
      for (int i = 0; i < length; i++) {
        InRun send = new InRun();
        transport.handOver(PlainKafka.message(topic, lane, "k", "m" + i), send);
        sends.add(send.result);
      }
    }
    return sends;
  }

  private List<Integer> listedNodes() {
    return PlainKafka.get(kafka.admin.describeCluster().nodes()).stream()
        .map(Node::id)
        .sorted()
        .toList();
  }

  private Optional<BrokerFault> outage(String topic, IntPredicate lanes) {
    return Optional.of(
        BrokerFault.of(
            () -> strike(topic, lanes),
            () -> kafka.set(topic, KafkaTopicChecks.MIN_IN_SYNC_SETTING, "2")));
  }

  /** A partition needs no more replicas in sync than it has, so the healthy ones keep two. */
  private void strike(String topic, IntPredicate lanes) {
    List<Integer> all = partitions(topic).stream().map(TopicPartitionInfo::partition).toList();
    var two = Optional.of(new NewPartitionReassignment(List.of(1, 2)));
    for (int lane : all) {
      if (!lanes.test(lane)) {
        var change = Map.of(new TopicPartition(topic, lane), two);
        PlainKafka.get(kafka.admin.alterPartitionReassignments(change).all());
      }
    }
    kafka.set(topic, KafkaTopicChecks.MIN_IN_SYNC_SETTING, "3");
    try (KafkaProducer<byte[], byte[]> producer =
        kafka.producer(Map.of("retries", 0, "enable.idempotence", false))) {
      all.stream()
          .filter(lanes::test)
          .forEach(lane -> PlainKafka.await(() -> refuses(producer, topic, lane)));
    }
  }

  private static boolean refuses(KafkaProducer<byte[], byte[]> producer, String topic, int lane) {
    try {
      PlainKafka.write(producer, new ProducerRecord<>(topic, lane, null, new byte[0]));
      return false;
    } catch (AssertionError failure) {
      return failure.getCause() instanceof ExecutionException failed
          && failed.getCause() instanceof NotEnoughReplicasException;
    }
  }

  private List<TopicPartitionInfo> partitions(String topic) {
    var all = PlainKafka.get(kafka.admin.describeTopics(List.of(topic)).allTopicNames());
    return Objects.requireNonNull(all.get(topic)).partitions();
  }
}
