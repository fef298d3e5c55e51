// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions.guides;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcDedupeStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.mongodb.MongoInbox;
import io.bowline.mongodb.MongoSchema;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Messages whose id does not say whether they have taken effect, in each kind of store. */
final class MessageIdentityIT {
  private final String topic = "orders-" + UUID.randomUUID();
  private final String deadLetters = topic + ".dead";
  private final Bowline bowline = Patience.connect(Servers.rabbitmq().address());
  private final List<String> handled = new CopyOnWriteArrayList<>();
  private final AtomicInteger callsToFail = new AtomicInteger();
  private final Deque<AutoCloseable> resources = new ArrayDeque<>();

  enum Store {
    POSTGRESQL_INBOX,
    MARIADB_INBOX_FOR_BATCHES,
    MONGODB_INBOX,
    SQL_DEDUPE_STORE
  }

  @AfterEach
  void close() throws Exception {
    bowline.close();
    for (AutoCloseable resource : resources) {
      resource.close();
    }
  }

  private <T extends AutoCloseable> T closeLater(T resource) {
    resources.push(resource);
    return resource;
  }

  private HikariDataSource openPool(SampleDatabase.Kind kind) throws SQLException {
    return closeLater(SampleDatabase.create(kind).openPool(4));
  }

  private void handle(Received message) {
    if (callsToFail.getAndDecrement() > 0) {
      throw new IllegalStateException("the tax service is away");
    }
    String failedGroup = message.headers().get(DeadLetterHeaders.GROUP);
    handled.add(message.text() + (failedGroup == null ? "" : " of " + failedGroup));
  }

  /** Returns what starts a consumer with the store. */
  private Function<ConsumerBuilder, ReliableConsumer> open(Store store) throws SQLException {
    return switch (store) {
      case POSTGRESQL_INBOX -> {
        JdbcInbox inbox = openInbox(SampleDatabase.Kind.POSTGRESQL);
        yield builder -> builder.start(inbox.handler((message, _) -> handle(message)));
      }
      case MARIADB_INBOX_FOR_BATCHES -> {
        JdbcInbox inbox = openInbox(SampleDatabase.Kind.MARIADB);
        yield builder ->
            builder.startBatches(
                10, inbox.batchHandler((messages, _) -> messages.forEach(this::handle)));
      }
      case MONGODB_INBOX -> {
        MongoClient client = closeLater(MongoClients.create(Servers.mongoDb().address()));
        MongoSchema.create(client, topic);
        MongoInbox inbox = MongoInbox.in(client, topic, "billing");
        yield builder -> builder.start(inbox.handler((message, _) -> handle(message)));
      }
      case SQL_DEDUPE_STORE -> {
        JdbcDedupeStore dedupe = JdbcDedupeStore.in(openPool(SampleDatabase.Kind.POSTGRESQL));
        yield builder -> builder.dedupe(dedupe).start(this::handle);
      }
    };
  }

  private JdbcInbox openInbox(SampleDatabase.Kind kind) throws SQLException {
    return closeLater(JdbcInbox.in(openPool(kind), "billing").open());
  }

  private ConsumerBuilder billing() {
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1).groups("billing").deadLetters(deadLetters));
    return bowline.consumer(topic, "billing");
  }

  /** Sends without an id. If it is to be redelivered, it is first fetched and not acknowledged. */
  private void sendPlain(String order, boolean isRedelivered) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setUri(
        Servers.rabbitmq().address().replaceFirst("^rabbitmq", "amqp").replaceFirst("/?\\?.*", ""));
    List<String> fetched = new CopyOnWriteArrayList<>();
    String queue = topic + ".billing.0";
    try (Connection connection = factory.newConnection();
        Channel channel = connection.createChannel()) {
      channel.confirmSelect();
      AMQP.BasicProperties key =
          new AMQP.BasicProperties.Builder().headers(Map.of("bowline-key", "anna")).build();
      channel.basicPublish("", queue, key, order.getBytes(UTF_8));
      channel.waitForConfirmsOrDie();
      if (isRedelivered) {
        channel.basicConsume(queue, (_, _) -> fetched.add(order), _ -> {});
        Patience.until("it is fetched", () -> fetched.remove(order));
      }
    }
  }

  private void awaitHandled(ReliableConsumer consumer, String... orders) {
    Patience.until("all are handled", () -> handled.size() >= orders.length, consumer::health);
    assertEquals(List.of(orders), handled);
  }

  @ParameterizedTest
  @EnumSource
  void onlyARedeliveryOfKnownContentIsADeadLetterAndItsReplayIsHandled(Store store)
      throws Exception {
    Function<ConsumerBuilder, ReliableConsumer> starter = open(store);
    ConsumerBuilder builder = billing().deadLetters(deadLetters);
    sendPlain("tea", true);
    sendPlain("tea", false);
    try (ReliableConsumer consumer = starter.apply(builder)) {
      awaitHandled(consumer, "tea", "tea");
    }
    sendPlain("tea", true);
    sendPlain("cake", false);
    try (ReliableConsumer consumer = starter.apply(builder)) {
      awaitHandled(consumer, "tea", "tea", "cake");
      String letters = bowline.replay(deadLetters, "billing").summary(Patience.limit()).toString();
      assertTrue(letters.contains("has no id"), letters);
      bowline.replay(deadLetters, "billing").all().run(Patience.limit());
      awaitHandled(consumer, "tea", "tea", "cake", "tea");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL_INBOX", "SQL_DEDUPE_STORE"})
  void aFirstDeliveryFromARetryStoreIsInDoubtOnlyAfterAnEqualRedelivery(Store store)
      throws Exception {
    Function<ConsumerBuilder, ReliableConsumer> starter = open(store);
    JdbcRetryStore retries = JdbcRetryStore.in(openPool(SampleDatabase.Kind.POSTGRESQL));
    ConsumerBuilder builder =
        billing().deadLetters(deadLetters).retryStore(retries, Duration.ofMillis(1));
    sendPlain("tea", true);
    sendPlain("cake", false);
    try (ReliableConsumer consumer = starter.apply(builder)) {
      awaitHandled(consumer, "tea", "cake");
      callsToFail.set(1);
      sendPlain("tea", false); // as if the redelivered tea had been this one
      sendPlain("jam", false);
      awaitHandled(consumer, "tea", "cake", "jam");
      callsToFail.set(1);
      sendPlain("cake", false);
      sendPlain("milk", false);
      awaitHandled(consumer, "tea", "cake", "jam", "cake", "milk");
    }
  }

  @Test
  void withoutDeadLettersSuchARedeliveryHoldsItsKey() throws Exception {
    Function<ConsumerBuilder, ReliableConsumer> starter = open(Store.POSTGRESQL_INBOX);
    ConsumerBuilder builder = billing();
    sendPlain("tea", false);
    try (ReliableConsumer consumer = starter.apply(builder)) {
      awaitHandled(consumer, "tea");
    }
    sendPlain("tea", true);
    sendPlain("cake", false);
    try (ReliableConsumer consumer = starter.apply(builder.stuckAfter(Duration.ofSeconds(1)))) {
      Patience.until(
          "health names the failure",
          () -> consumer.health().toString().contains("has been failing"),
          consumer::health);
      assertEquals(List.of("tea"), handled);
    }
  }

  private Message letter(String id, String group) {
    return Message.to(topic).id(id).key("anna").text(id).header(DeadLetterHeaders.GROUP, group);
  }

  @ParameterizedTest
  @EnumSource
  void eachGroupsLetterIsHandledOnceAndARecordOfTheIdAloneStandsForAll(Store store)
      throws Exception {
    ConsumerBuilder builder = billing();
    try (ReliableProducer producer = bowline.producer("shop").open()) {
      // This leaves what 1.10.0 has recorded for a letter.
      producer.send(Message.to(topic).id("old").key("anna").text("old")).join();
      for (String id : List.of("old", "new")) {
        for (String group : List.of("stock", "mail", "stock", "mail")) {
          producer.send(letter(id, group)).join();
        }
      }
      producer.send(letter("last", "stock")).join();
    }
    try (ReliableConsumer consumer = open(store).apply(builder)) {
      awaitHandled(consumer, "old", "new of stock", "new of mail", "last of stock");
    }
  }
}
