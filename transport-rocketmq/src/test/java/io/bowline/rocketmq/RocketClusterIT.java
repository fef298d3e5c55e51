// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.rocketmq.engine.broker.FifoTopicConfig;
import io.bowline.rocketmq.engine.broker.RocketBrokerLookup;
import io.bowline.rocketmq.engine.connect.RocketClient;
import io.bowline.rocketmq.engine.connect.RocketSettings;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalRocketCluster;
import io.bowline.transport.Delivery;
import io.bowline.transport.Receipt;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Restarts of one of two masters and of the proxy, and a topic that gets another master. */
@Tag("long")
final class RocketClusterIT {
  private static final int KEYS = 40;
  private static LocalRocketCluster cluster;

  private final String topic = "cluster-" + UUID.randomUUID();
  private Bowline service;
  private final Map<String, List<Integer>> handled = new ConcurrentHashMap<>();

  @BeforeAll
  static void start() {
    cluster = LocalRocketCluster.startNew();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void connect() {
    service = Patience.connect(cluster.address());
  }

  @AfterEach
  void close() {
    cluster.start();
    service.close();
  }

  private static ReliableProducer producer(Bowline of, String name) {
    return of.producer(name).deadline(Patience.limit().multipliedBy(4)).open();
  }

  private List<CompletableFuture<Receipt>> send(ReliableProducer by, int round) {
    return IntStream.range(0, KEYS)
        .mapToObj(key -> by.send(Message.to(topic).key("user-" + key).text(key + " " + round)))
        .toList();
  }

  private ReliableConsumer consume() {
    return service
        .consumer(topic, topic)
        .start(message -> {
          String[] parts = message.text().split(" ", -1);
          handled
              .computeIfAbsent(parts[0], _ -> new CopyOnWriteArrayList<>())
              .add(Integer.valueOf(parts[1]));
        });
  }

  private Stream<List<Integer>> rounds() {
    return handled.values().stream().map(each -> each.stream().distinct().toList());
  }

  private void assertEachKeyGets(Integer... rounds) {
    Patience.until(
        "all are handled",
        () -> rounds().mapToInt(List::size).sum() == KEYS * rounds.length,
        () -> handled);
    assertEquals(List.of(List.of(rounds)), rounds().distinct().toList());
  }

  private static void await(ReliableConsumer consumer, Health.Status status) {
    Patience.until("it is " + status, () -> consumer.health().status() == status, consumer::health);
  }

  @Test
  void aServiceThatStartsWhileAMasterIsAwayKeepsTheOrderOfKeys() {
    try (Bowline earlier = Patience.connect(cluster.address())) {
      earlier.admin().ensure(TopicSpec.of(topic).groups(topic));
      send(producer(earlier, "earlier"), 0).forEach(CompletableFuture::join);
    }
    cluster.killSecondMaster();
    Patience.until(
        "the backlog names the master",
        () ->
            assertThrows(TransportException.class, () -> service.admin().backlog(topic, topic))
                .toString()
                .contains("[broker-b]"));
    List<CompletableFuture<Receipt>> later = send(producer(service, "later"), 1);
    ReliableConsumer consumer = consume();
    await(consumer, Health.Status.DEGRADED);
    Patience.until(
        "the other master's lanes go on", () -> rounds().anyMatch(List.of(0, 1)::equals));
    assertFalse(later.stream().allMatch(CompletableFuture::isDone));
    cluster.start();
    later.forEach(CompletableFuture::join);
    assertEachKeyGets(0, 1);
    await(consumer, Health.Status.UP);
  }

  @Test
  void aRestartOfTheProxyLosesAndReordersNothing() {
    service.admin().ensure(TopicSpec.of(topic).groups(topic));
    ReliableProducer producer = producer(service, "shop");
    ReliableConsumer consumer = consume();
    send(producer, 0).forEach(CompletableFuture::join);
    List<CompletableFuture<Receipt>> sends = new ArrayList<>(send(producer, 1));
    cluster.killProxy();
    sends.addAll(send(producer, 2));
    await(consumer, Health.Status.DEGRADED);
    cluster.start();
    sends.forEach(CompletableFuture::join);
    assertEachKeyGets(0, 1, 2);
    await(consumer, Health.Status.UP);
  }

  @Test
  void aMessageThatIsHeldThroughARestartOfTheProxyIsAcknowledged() {
    service.admin().ensure(TopicSpec.of(topic).groups(topic));
    producer(service, "shop").send(Message.to(topic).key("k").text("held")).join();
    TransportConfig config =
        Patience.config(cluster.address()).properties(Map.of("invisible", "1h"));
    try (Transport transport = new RocketTransportProvider().open(config);
        Subscription member =
            transport.subscribe(new SubscriptionSpec(topic, topic, 1), Reading.ANY_LANE)) {
      List<Delivery> held = new ArrayList<>();
      Patience.until("it has arrived", () -> held.addAll(member.poll(1, Duration.ofMillis(200))));
      cluster.killProxy();
      cluster.start();
      assertTrue(member.accept(held.getFirst()));
      Patience.until(
          "it is acknowledged",
          () ->
              member.poll(0, Duration.ZERO).isEmpty()
                  && service.admin().backlog(topic, topic).messages() == 0);
    }
  }

  @Test
  void aRunningMemberReadsAnAddedMasterFromItsFirstMessage() throws Exception {
    try (Operator operator = new Operator(cluster.address())) {
      var brokers = operator.tools.examineBrokerClusterInfo().getBrokerAddrTable();
      String added = RocketBrokerLookup.requireMaster(brokers.get("broker-b"));
      Properties skipping = new Properties();
      skipping.setProperty(
          "initPopOffsetByCheckMsgInMem", "false"); // as if they had left its memory
      operator.tools.updateBrokerConfig(added, skipping);
      operator.tools.createAndUpdateTopicConfig(
          RocketBrokerLookup.requireMaster(brokers.get("broker-a")),
          FifoTopicConfig.newConfig(topic, 2, 64));
      awaitMasters(1);
      consume();
      operator.tools.createAndUpdateTopicConfig(added, FifoTopicConfig.newConfig(topic, 2, 64));
      awaitMasters(2);
    }
    try (Bowline other = Patience.connect(cluster.address())) {
      send(producer(other, "shop"), 0).forEach(CompletableFuture::join);
    }
    assertEachKeyGets(0);
  }

  private void awaitMasters(int count) {
    RocketClient client = new RocketClient(RocketSettings.of(Patience.config(cluster.address())));
    try {
      Patience.until(
          "the proxy knows " + count + " masters",
          () ->
              client.topicExists(topic)
                  && client.fetchRoute(topic).join().readableQueues().size() == count);
    } finally {
      client.close();
    }
  }
}
