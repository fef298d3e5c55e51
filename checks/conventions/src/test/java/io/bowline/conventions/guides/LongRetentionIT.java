// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions.guides;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.engine.store.StoreRetention;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.jdbc.JdbcDedupeStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcInboxBuilder;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.message.Message;
import io.bowline.mongodb.MongoInbox;
import io.bowline.mongodb.MongoSchema;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TopicStorage;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;

/** A topic keeps messages for 90 days, and still has one of 40 days ago. */
final class LongRetentionIT {
  private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();

  private final String topic = "orders-" + UUID.randomUUID();
  private final Bowline bowline = Patience.connect(Servers.kafka().address());
  private final HikariDataSource pool;
  private final JdbcTemplate sql;
  private final AtomicInteger calls = new AtomicInteger();

  LongRetentionIT() throws SQLException {
    pool = SampleDatabase.create(SampleDatabase.Kind.POSTGRESQL).openPool(4);
    sql = new JdbcTemplate(pool);
  }

  @BeforeEach
  void sendTwoMessages() throws Exception {
    bowline
        .admin()
        .ensure(
            TopicSpec.of(topic).lanes(1), TopicStorage.defaults().retention(Duration.ofDays(90)));
    String servers = Servers.kafka().address().replaceFirst("kafka://([^/?]*).*", "$1");
    try (var plain =
            new KafkaProducer<>(
                Map.<String, Object>of("bootstrap.servers", servers),
                new StringSerializer(),
                new StringSerializer());
        ReliableProducer producer = bowline.producer("shop").open()) {
      long sentAt = System.currentTimeMillis() - 40 * DAY_MILLIS;
      plain.send(new ProducerRecord<>(topic, 0, sentAt, "anna", "old")).get();
      producer.send(Message.to(topic).key("anna").text("new")).join();
    }
  }

  @AfterEach
  void close() {
    bowline.close();
    pool.close();
  }

  private ConsumerBuilder consumer() {
    return bowline.consumer(topic, topic);
  }

  private void handleTwo(ConsumerBuilder builder, Handler handler) {
    try (ReliableConsumer consumer = builder.start(handler)) {
      Patience.until("both are handled", () -> calls.get() == 2, consumer::health);
    }
  }

  private Handler counting(JdbcInbox inbox) {
    return inbox.handler((_, _) -> calls.incrementAndGet());
  }

  private void age(String table, String column, int days) {
    sql.update("update %1$s set %2$s = %2$s - ?".formatted(table, column), days * DAY_MILLIS);
  }

  @Test
  void anInboxKeepsARowUntilTheTopicHasNoMessageOfItsAge() {
    try (JdbcInbox inbox = JdbcInbox.in(pool, topic).purgeByHand().open()) {
      handleTwo(consumer(), counting(inbox));
      age("bowline_inbox", "done_at", 40);
      assertEquals(0, inbox.purge());
      age("bowline_inbox", "done_at", 10);
      assertEquals(2, inbox.purge());
    }
  }

  @Test
  void thePurgeInTheBackgroundDeletesOnlyWhatTheTopicHasDeleted() {
    try (JdbcInbox inbox = JdbcInbox.in(pool, topic).purgeEvery(Duration.ofMillis(20)).open()) {
      Handler wrapped = counting(inbox);
      handleTwo(consumer(), message -> wrapped.handle(message));
      sql.update(
          "update bowline_inbox set done_at = done_at - ? * case when message_id like '%~%' then 40"
              + " else 50 end",
          DAY_MILLIS);
      Patience.until("the older row is deleted", () -> readInbox().size() < 2);
      assertEquals(1, readInbox().size());
    }
  }

  private List<String> readInbox() {
    return sql.queryForList("select message_id from bowline_inbox", String.class);
  }

  @Test
  void aTimeThatTheUserHasSetIsObeyed() {
    try (JdbcInbox inbox =
        JdbcInbox.in(pool, topic)
            .remembers(JdbcInboxBuilder.DEFAULT_REMEMBERS)
            .purgeByHand()
            .open()) {
      handleTwo(consumer(), counting(inbox));
      age("bowline_inbox", "done_at", 16);
      assertEquals(2, inbox.purge());
    }
  }

  @Test
  void nothingIsDeletedIfTheBrokerCannotBeAsked() {
    try (JdbcInbox inbox = JdbcInbox.in(pool, topic).purgeByHand().open()) {
      handleTwo(consumer(), counting(inbox));
      bowline.close();
      age("bowline_inbox", "done_at", 50);
      assertEquals(0, inbox.purge());
    }
  }

  @Test
  void aDedupeStoreInSqlKeepsItsRowsLikewise() {
    JdbcDedupeStore store = JdbcDedupeStore.in(pool);
    handleTwo(consumer().dedupe(store), _ -> calls.incrementAndGet());
    age("bowline_dedupe", "until_at", 40);
    assertEquals(0, store.drop());
    age("bowline_dedupe", "until_at", 10);
    store.drop();
    assertEquals(0, sql.queryForObject("select count(*) from bowline_dedupe", Integer.class));
  }

  /** A guard cannot be purged by hand, so this asks what its purge asks. */
  @Test
  void aVersionGuardKeepsItsRowsLikewise() {
    Handler guarded =
        JdbcVersionGuard.in(pool, topic)
            .passUnnumbered()
            .open()
            .handler((_, _) -> calls.incrementAndGet());
    handleTwo(consumer(), guarded);
    StoreRetention retention =
        StoreRetention.followingTopicsOf(HandlerStores.of(guarded).retention()).orElseThrow();
    long days = retention.findExpiry().age().toDays();
    assertTrue(days > 40 && days < 50, () -> days + " days");
  }

  @Test
  void aDocumentInMongoDbOutlivesItsMessage() {
    try (MongoClient client = MongoClients.create(Servers.mongoDb().address())) {
      MongoSchema.create(client, topic);
      MongoInbox inbox = MongoInbox.in(client, topic, topic);
      handleTwo(consumer(), inbox.handler((_, _) -> calls.incrementAndGet()));
      Document record =
          Objects.requireNonNull(
              client.getDatabase(topic).getCollection("bowline_inbox").find().first());
      Duration kept =
          Duration.between(
              record.getDate("doneAt").toInstant(), record.getDate("expiresAt").toInstant());
      assertEquals(98, kept.toDays());
    }
  }

  @Test
  void rabbitMqExtendsNothing() {
    assertPurgesAfterFifteenDays(Servers.rabbitmq().address());
  }

  @Test
  @Tag("long")
  void rocketMqExtendsNothingForNewMessages() {
    assertPurgesAfterFifteenDays(Servers.rocketmq().address());
  }

  private void assertPurgesAfterFifteenDays(String address) {
    try (Bowline other = Patience.connect(address);
        JdbcInbox inbox = JdbcInbox.in(pool, topic).purgeByHand().open();
        ReliableProducer producer = other.producer("shop").open()) {
      other.admin().ensure(TopicSpec.of(topic).lanes(1).groups(topic));
      producer.send(Message.to(topic).text("one")).join();
      producer.send(Message.to(topic).text("two")).join();
      handleTwo(other.consumer(topic, topic), counting(inbox));
      age("bowline_inbox", "done_at", 16);
      assertEquals(2, inbox.purge());
    }
  }
}
