// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import static io.bowline.cli.reconcile.ReconcileVerdictsIT.assertHas;
import static io.bowline.cli.reconcile.TestDatabase.Kind.POSTGRESQL;
import static io.bowline.cli.terminal.ExitStatus.INCONCLUSIVE;
import static io.bowline.cli.terminal.ExitStatus.OK;
import static io.bowline.cli.terminal.ExitStatus.PROBLEMS_FOUND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.bowline.Bowline;
import io.bowline.cli.RabbitTools;
import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.rabbitmq.engine.names.TopicAndGroup;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What {@code bowline reconcile} sees at each real broker, and where its copies go. */
@Tag("long")
final class ReconcileBrokersIT {
  enum Broker {
    KAFKA,
    RABBITMQ,
    ROCKETMQ;

    String address() {
      BrokerServer server =
          switch (this) {
            case KAFKA -> Servers.kafka();
            case RABBITMQ -> Servers.rabbitmq();
            case ROCKETMQ -> Servers.rocketmq();
          };
      return server.address();
    }
  }

  @ParameterizedTest
  @EnumSource
  void aResendReachesOnlyItsGroupAndKeepsItsTagFilter(Broker broker) {
    try (Shop shop = Shop.on(broker.address(), POSTGRESQL)) {
      ReconcileResendIT.resendReachesOnlyItsGroupAndKeepsItsTagFilter(shop);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"KAFKA", "ROCKETMQ"})
  void aBacklogIsOnItsWayBesideALostOrder(Broker broker) {
    try (Shop shop = Shop.on(broker.address(), POSTGRESQL)) {
      shop.startBilling().bill("a").lose("b").send("c", "d");

      shop.expect(PROBLEMS_FOUND, Map.of("applied", 1, "missing", 1, "onItsWay", 2));
    }
  }

  @ParameterizedTest
  @CsvSource({"KAFKA, true", "RABBITMQ, true", "RABBITMQ, false"})
  void aNewGroupOnABusyTopicLacksNothingThatWasSentWhileItStarted(Broker broker, boolean newest) {
    TestDatabase database = new TestDatabase(POSTGRESQL);
    try (Shop shop = new Shop(broker.address(), database, database)) {
      shop.bowline.admin().ensure(TopicSpec.of(shop.topic).lanes(2).groups(shop.otherGroup));
      shop.deploySender().send("first");
      ConsumerBuilder billing = newest ? shop.billing().fromNewest() : shop.billing();

      var start = CompletableFuture.runAsync(() -> shop.start(billing, shop.invoicing()));
      for (int order = 0; !start.isDone(); order++) {
        shop.send("order-" + order);
      }
      start.join();

      Result result = shop.awaitRecordOf(shop.group).bill("last").stopBilling().reconcile();
      assertEquals(OK, result.status(), result::toString);
    }
  }

  @ParameterizedTest
  @EnumSource
  void theLostFirstOrdersOfAGroupThatTheServiceHasCreatedAreMissing(Broker broker) {
    try (Shop shop = Shop.on(broker.address(), POSTGRESQL)) {
      ReconcileVerdictsIT.lostFirstOrdersAreResent(shop);
    }
  }

  @Test
  void onRabbitMqCountsDecideABacklogAndALoss() {
    try (Shop shop = Shop.on(Broker.RABBITMQ.address(), POSTGRESQL)) {
      shop.startBilling().bill("a").lose("b").startBilling();
      shop.expect(PROBLEMS_FOUND, Map.of("applied", 1, "missing", 1));
      shop.expectResend(1);
      shop.awaitInvoices("b").stopBilling().send("c", "d");

      shop.expect(OK, Map.of("applied", 2, "onItsWay", 2));
      shop.expectResend(0);
    }
  }

  @Test
  void aBacklogOfRabbitMqThatIsTooSmallIsUndecidedAndIsNotResent() {
    try (Shop shop = Shop.on(Broker.RABBITMQ.address(), POSTGRESQL)) {
      shop.startBilling().bill("a").lose("b").send("c");

      shop.expect(INCONCLUSIVE, Map.of("applied", 1, "undecided", 2));
      Result resend = shop.reconcile("--resend");

      assertEquals(INCONCLUSIVE, resend.status(), resend::toString);
      assertHas(resend.out(), "Wait until the backlog is empty");
    }
  }

  @ParameterizedTest
  @EnumSource
  void aDeadLetterThatTheBrokerHasLostIsResentFromItsCopy(Broker broker) {
    try (Shop shop = Shop.on(broker.address(), POSTGRESQL)) {
      ReconcileLettersIT.lostLetterIsResentFromItsCopy(shop);
    }
  }

  @Test
  void aCompactedTopicIsRefusedAndGetsNoCopy() throws Exception {
    String address = Broker.KAFKA.address();
    TestDatabase database = new TestDatabase(POSTGRESQL);
    try (Shop shop = new Shop(address, database, database);
        Admin admin = Admin.create(settingsOfKafka(address))) {
      NewTopic topic = new NewTopic(shop.topic, 1, (short) 1);
      admin.createTopics(List.of(topic.configs(Map.of("cleanup.policy", "compact")))).all().get();
      shop.open(1).startBilling().bill("a").lose("b");

      for (Result refused :
          List.of(
              shop.reconcile("--resend"),
              Shell.run(
                  "outbox",
                  "resend",
                  database.address,
                  "shop",
                  shop.topic,
                  "--since=1h",
                  "--group=" + shop.group,
                  "--broker=" + address,
                  "--timeout=90s"))) {
        assertEquals(PROBLEMS_FOUND, refused.status(), refused::toString);
        assertHas(refused.err(), "is compacted");
      }
    }
  }

  @Test
  void ordersBehindTheOpenTransactionOfAnotherProducerAreOnTheirWay() throws Exception {
    String address = Broker.KAFKA.address();
    TestDatabase database = new TestDatabase(POSTGRESQL);
    Map<String, Object> settings = new HashMap<>(settingsOfKafka(address));
    settings.putAll(Map.of("transactional.id", database.name, "transaction.timeout.ms", 600_000));
    try (Shop shop = new Shop(address, database, database);
        KafkaProducer<String, String> other =
            new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      shop.open(1).startBilling().bill("a");
      other.initTransactions();
      other.beginTransaction();
      other.send(new ProducerRecord<>(shop.topic, "ben", "foreign")).get();

      shop.send("b").expect(OK, Map.of("applied", 1, "onItsWay", 1));

      other.abortTransaction();
    }
  }

  private static Map<String, Object> settingsOfKafka(String address) {
    return Map.of("bootstrap.servers", URI.create(address).getAuthority());
  }

  @Test
  void anotherBrokerWithTheSameTopicIsRefusedAndGetsNoCopy() {
    String other = Broker.KAFKA.address();
    try (Shop shop = Shop.on(Broker.RABBITMQ.address(), POSTGRESQL);
        Bowline elsewhere = Patience.connect(other)) {
      elsewhere.admin().ensure(TopicSpec.of(shop.topic).lanes(2).groups(shop.group));
      shop.startBilling().bill("a").lose("b");

      Result refused =
          Shell.run(
              Stream.of(shop.command("--resend"))
                  .map(word -> word.equals(shop.brokerAddress) ? other : word)
                  .toArray(String[]::new));

      assertEquals(PROBLEMS_FOUND, refused.status(), refused::toString);
      assertHas(refused.err(), "is another one than rabbitmq://");
      assertEquals(0, elsewhere.admin().backlog(shop.topic, shop.group).messages());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aQueueOfAnotherApplicationThatIsBoundByTheTagGetsNoCopy(boolean foreignExchange)
      throws Exception {
    String address = Broker.RABBITMQ.address();
    TestDatabase database = new TestDatabase(POSTGRESQL);
    try (Shop shop = new Shop(address, database, database);
        Connection connection = connectPlainly(address)) {
      if (foreignExchange) {
        RabbitTools.declareTopicExchange(address, shop.topic);
      }
      shop.open(foreignExchange ? 1 : 2);
      Channel channel = connection.createChannel();
      String queue = channel.queueDeclare().getQueue();
      channel.queueBind(queue, shop.topic, "paid");
      shop.startBilling().bill("a").lose(List.of(shop.order("b").tag("paid")));

      shop.expect(PROBLEMS_FOUND, Map.of("applied", 1, "missing", 1));
      shop.expectResend(1);
      List<String> tags = new CopyOnWriteArrayList<>();
      shop.startBilling(member -> member.filter(order -> tags.add(order.tag().orElse(""))));
      shop.awaitInvoices("b");
      assertEquals(List.of("paid"), tags);
      assertEquals(
          "b", new String(channel.basicGet(queue, true).getBody(), StandardCharsets.UTF_8));
      assertNull(channel.basicGet(queue, true));
    }
  }

  @Test
  void aConfirmOfRabbitMqProvesThatTheGroupsQueueHasTheCopy() throws Exception {
    String address = Broker.RABBITMQ.address();
    TestDatabase database = new TestDatabase(POSTGRESQL);
    try (Shop shop = new Shop(address, database, database);
        Connection connection = connectPlainly(address)) {
      RabbitTools.declareTopicExchange(address, shop.topic);
      shop.open(1).startBilling().bill("a").lose("b");
      // The other group's queue would still confirm a copy.
      String queue = new TopicAndGroup(shop.topic, shop.group).queue(0);
      connection.createChannel().queueUnbind(queue, shop.topic, "#");

      shop.expectResend(1);
      shop.startBilling().awaitInvoices("b");
    }
  }

  /** Its bindings filter, so an order that never arrives is not lost, and must get no copy. */
  @Test
  void aGroupThatReadsAnExistingQueueIsRefused() throws Exception {
    String address = Broker.RABBITMQ.address();
    TestDatabase database = new TestDatabase(POSTGRESQL);
    try (Shop shop = new Shop(address, database, database);
        Connection connection = connectPlainly(address)) {
      RabbitTools.declareTopicExchange(address, shop.topic, shop.topic + "-all");
      Channel channel = connection.createChannel();
      String queue = shop.topic + "-paid";
      channel.queueDeclare(queue, true, false, false, Map.of());
      channel.queueBind(queue, shop.topic, "paid");
      shop.bowline.admin().useQueue(shop.topic, shop.group, queue);
      shop.start(shop.billing(), shop.invoicing()).deploySender();
      shop.send(List.of(shop.order("a").tag("paid"))).awaitInvoices("a");
      shop.send(List.of(shop.order("b").tag("cancelled"), shop.order("c").tag("paid")));
      shop.awaitInvoices("c").stopBilling();

      Result result = shop.reconcile("--resend");
      assertEquals(PROBLEMS_FOUND, result.status(), result::toString);
      assertHas(result.err(), "reads an existing queue");
    }
  }

  static Connection connectPlainly(String address) throws Exception {
    ConnectionFactory plain = new ConnectionFactory();
    plain.setUri(address.replaceFirst("^rabbitmq(://[^/?]*).*", "amqp$1"));
    return plain.newConnection();
  }
}
