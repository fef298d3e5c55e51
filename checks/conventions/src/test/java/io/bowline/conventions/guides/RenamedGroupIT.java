// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions.guides;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.message.Message;
import io.bowline.mongodb.MongoInbox;
import io.bowline.mongodb.MongoSchema;
import io.bowline.producer.ReliableProducer;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.ListenerRegistry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/** A group has processed the order "first", and the next release has another group instead. */
@Isolated("Spring Boot sets up the logging anew")
@SuppressWarnings("NullAway.Init")
final class RenamedGroupIT {
  private final String topic = "orders-" + UUID.randomUUID();
  private final String billing = "billing-" + topic;
  private final String invoicing = "invoicing-" + topic;
  private final SampleDatabase database;
  private final HikariDataSource pool;
  private final List<String> handled = new CopyOnWriteArrayList<>();
  private Function<String, Handler> inboxOf = this::jdbcInbox;
  private Bowline bowline;

  RenamedGroupIT() throws SQLException {
    database = SampleDatabase.create(SampleDatabase.Kind.POSTGRESQL);
    pool = database.openPool(4);
  }

  @AfterEach
  void close() {
    bowline.close();
    pool.close();
  }

  private Handler jdbcInbox(String group) {
    return JdbcInbox.in(pool, group)
        .purgeByHand()
        .open()
        .handler((order, _) -> handled.add(order.text()));
  }

  private void useInboxIn(MongoClient client) {
    MongoSchema.create(client, topic);
    inboxOf =
        group ->
            MongoInbox.in(client, topic, group).handler((order, _) -> handled.add(order.text()));
  }

  private void runFormerRelease(String address) {
    bowline = Patience.connect(address);
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1).groups(billing));
    send("first");
    assertHandles(consumer(billing), billing, "first");
  }

  private void send(String order) {
    try (ReliableProducer producer = bowline.producer("shop").open()) {
      producer.send(Message.to(topic).key("anna").text(order)).join();
    }
  }

  private ConsumerBuilder consumer(String group) {
    return bowline.consumer(topic, group);
  }

  private void assertHandles(ConsumerBuilder builder, String inbox, String... orders) {
    try (ReliableConsumer consumer = builder.start(inboxOf.apply(inbox))) {
      awaitHandled(consumer, orders);
    }
  }

  private void awaitHandled(ReliableConsumer consumer, String... orders) {
    String last = orders[orders.length - 1];
    Patience.until(last + " is handled", () -> handled.contains(last), consumer::health);
    assertEquals(List.of(orders), handled);
    handled.clear();
  }

  private void assertHeld(ConsumerBuilder builder, String cure) {
    try (ReliableConsumer consumer = builder.start(inboxOf.apply(invoicing))) {
      assertHeld(consumer, cure);
    }
  }

  private void assertHeld(ReliableConsumer consumer, String cure) {
    Patience.until(
        "it is held, or handles a message",
        () -> consumer.health().toString().contains("it waits") || !handled.isEmpty());
    String health = consumer.health().toString();
    for (String part : List.of("lacks: [" + billing + "].", "restore the former name", cure)) {
      assertTrue(health.contains(part), health);
    }
  }

  @Test
  void aRenamedGroupIsHeldAtEachStartUntilItsStartIsSet() {
    runFormerRelease(Servers.kafka().address());
    assertHeld(consumer(invoicing), "fromNewest()");
    assertHeld(consumer(invoicing), "fromNewest()");
    try (ReliableConsumer consumer =
        consumer(invoicing).fromNewest().start(inboxOf.apply(invoicing))) {
      send("second");
      awaitHandled(consumer, "second");
    }
    send("third");
    assertHandles(consumer(invoicing), invoicing, "third");
  }

  @Test
  void aGroupBesideTheOldOneStartsEvenIfItIsStartedFirst() {
    runFormerRelease(Servers.kafka().address());
    try (ReliableConsumer added = consumer(invoicing).start(inboxOf.apply(invoicing));
        var _ = consumer(billing).start(inboxOf.apply(billing))) {
      awaitHandled(added, "first");
    }
  }

  /** Another service has started on the empty topic. */
  private void startBillingWithoutOrders(String address) {
    bowline = Patience.connect(address);
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1).groups(billing));
    consumer(billing).start(inboxOf.apply(billing)).close();
  }

  private void assertSecondServiceStarts(String address) {
    startBillingWithoutOrders(address);
    try (ReliableConsumer consumer = consumer(invoicing).start(inboxOf.apply(invoicing))) {
      send("first");
      awaitHandled(consumer, "first");
    }
  }

  @Test
  void aGroupIsNotHeldBesideOneThatHasHadNoEffect() {
    assertSecondServiceStarts(Servers.kafka().address());
  }

  @Test
  void onRabbitMqAGroupIsNotHeldBesideOneThatHasHadNoEffect() {
    assertSecondServiceStarts(Servers.rabbitmq().address());
  }

  @Test
  @Tag("long")
  void onRocketMqAGroupIsNotHeldBesideOneThatHasHadNoEffect() {
    assertSecondServiceStarts(Servers.rocketmq().address());
  }

  @Test
  void inMongoDbOnlyAGroupThatHasHadAnEffectHoldsAnother() {
    try (MongoClient client = MongoClients.create(Servers.mongoDb().address())) {
      useInboxIn(client);
      assertSecondServiceStarts(Servers.rabbitmq().address());
      bowline.close();
      client.getDatabase(topic).drop();
      useInboxIn(client);
      bowline = Patience.connect(Servers.rabbitmq().address());
      assertHandles(consumer(billing).withoutGapStore(), billing, "first");
      assertHeld(consumer(invoicing), "fromOldest()");
    }
  }

  private void deleteRowsOf(String table) {
    new JdbcTemplate(pool).update("delete from " + table);
  }

  @Test
  void aPurgedInboxLiftsNoHoldThoughTheBrokerHasNoMessage() {
    runFormerRelease(Servers.rabbitmq().address());
    deleteRowsOf("bowline_inbox");
    assertHeld(consumer(invoicing), "fromOldest()");
  }

  @Test
  void aPurgedInboxLiftsNoHoldThoughNoProgressWasSaved() {
    runFormerRelease(Servers.kafka().address());
    deleteRowsOf("bowline_inbox");
    deleteRowsOf("bowline_gap_lane");
    assertHeld(consumer(invoicing), "fromOldest()");
  }

  @Test
  void aPurgedInboxLiftsNoHoldWithoutAGapStore() {
    runFormerRelease(Servers.rabbitmq().address());
    deleteRowsOf("bowline_inbox");
    deleteRowsOf("bowline_gap_lane");
    assertHeld(consumer(invoicing).withoutGapStore(), "fromOldest()");
  }

  @Test
  void aRowOfTheInboxHoldsAGroupThoughNothingElseShowsAnEffect() {
    runFormerRelease(Servers.rabbitmq().address());
    deleteRowsOf("bowline_gap_lane");
    assertHeld(consumer(invoicing), "fromOldest()");
  }

  @Test
  void onRabbitMqAGroupIsHeldIfMessagesWaitForTheOldOne() {
    startBillingWithoutOrders(Servers.rabbitmq().address());
    send("first");
    assertHeld(consumer(invoicing), "fromOldest()");
  }

  @Test
  void aGroupOfAnotherTopicIsNoFormerName() {
    runFormerRelease(Servers.kafka().address());
    String other = topic + "-refunds";
    bowline.admin().ensure(TopicSpec.of(other).lanes(1));
    try (ReliableProducer producer = bowline.producer("shop").open()) {
      producer.send(Message.to(other).text("refund")).join();
    }
    assertHandles(bowline.consumer(other, invoicing), invoicing, "refund");
  }

  @Test
  void aGroupThatHasRunWithoutAnInboxIsNotHeld() {
    runFormerRelease(Servers.kafka().address());
    try (ReliableConsumer plain = consumer(invoicing).start(order -> handled.add(order.text()))) {
      awaitHandled(plain, "first");
    }
    send("second");
    assertHandles(consumer(invoicing), invoicing, "second");
  }

  @Test
  void aGroupWhoseInboxHasARowIsNotHeld() {
    runFormerRelease(Servers.kafka().address());
    send("second");
    assertHandles(consumer(invoicing), billing, "second");
  }

  @Test
  void anInboxInMongoDbDoesTheSame() {
    try (MongoClient client = MongoClients.create(Servers.mongoDb().address())) {
      useInboxIn(client);
      runFormerRelease(Servers.kafka().address());
      assertHeld(consumer(invoicing), "fromOldest()");
      send("second");
      assertHandles(consumer(invoicing), billing, "second");
    }
  }

  @Test
  void onRabbitMqAHeldGroupMissesNothing() {
    runFormerRelease(Servers.rabbitmq().address());
    assertHeld(consumer(invoicing), "fromOldest()");
    send("second");
    assertHeld(consumer(invoicing).fromNewest(), "cannot apply");
    assertHandles(consumer(invoicing).fromOldest(), invoicing, "second");
  }

  @Test
  @Tag("long")
  void onRocketMqAStartThatEnsureOverridesLiftsNoHold() {
    runFormerRelease(Servers.rocketmq().address());
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1).groups(billing, invoicing));
    send("second");
    assertHeld(consumer(invoicing).fromNewest(), "cannot apply");
    assertHandles(consumer(invoicing).fromOldest(), invoicing, "first", "second");
  }

  @EnableAutoConfiguration
  static final class Invoicing {
    @BowlineListener(id = "invoices", topic = "${topic}", group = "${group}", inbox = true)
    public void bill(String order) {}
  }

  /** The old group, on a topic of the test's choice. */
  static final class Billing {
    @BowlineListener(topic = "${billed}", group = "billing-${topic}", inbox = true)
    public void bill(String order) {}
  }

  private ConfigurableApplicationContext startBesideBilling(String billedTopic) {
    return BillingListener.application(Invoicing.class, Servers.kafka().address(), database)
        .sources(Billing.class)
        .properties("topic=" + topic, "group=" + invoicing, "billed=" + billedTopic)
        .run();
  }

  @Test
  void inSpringAGroupIsHeldIfTheOldOneHasKeptOnlyAnotherTopic() {
    runFormerRelease(Servers.kafka().address());
    String refunds = topic + "-refunds";
    bowline.admin().ensure(TopicSpec.of(refunds).lanes(1));
    try (var service = startBesideBilling(refunds)) {
      ReliableConsumer consumer =
          service.getBean(ListenerRegistry.class).consumers("invoices").getFirst();
      Patience.until(
          "it is held, or handles the order",
          () -> consumer.health().toString().contains("it waits") || hasInvoicingARow());
      assertFalse(hasInvoicingARow());
    }
    try (var _ = startBesideBilling(topic)) {
      Patience.until("it has handled the order", this::hasInvoicingARow);
    }
  }

  private boolean hasInvoicingARow() {
    return !new JdbcTemplate(pool)
        .queryForList("select 1 from bowline_inbox where group_name = ?", invoicing)
        .isEmpty();
  }

  private ConfigurableApplicationContext startInSpring(String from) {
    return BillingListener.application(Invoicing.class, Servers.kafka().address(), database)
        .properties("topic=" + topic, "group=" + invoicing, from)
        .run();
  }

  @Test
  void inSpringOnlyTheListenersOwnStartLiftsTheHold() {
    runFormerRelease(Servers.kafka().address());
    try (var service = startInSpring("bowline.listener.from=newest")) {
      assertHeld(
          service.getBean(ListenerRegistry.class).consumers("invoices").getFirst(), "<id>.from");
    }
    try (var _ = startInSpring("bowline.listeners.invoices.from=oldest")) {
      Patience.until("it has handled the order", this::hasInvoicingARow);
    }
  }
}
