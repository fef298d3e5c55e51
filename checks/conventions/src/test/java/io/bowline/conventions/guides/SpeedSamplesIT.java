// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions.guides;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.codec.jackson.JacksonCodec;
import io.bowline.consumer.BatchHandler;
import io.bowline.conventions.guides.BillingListener.OrderPlaced;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.message.Codec;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.spring.BowlineListener;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Runs the consumers of {@code backlog.md} on PostgreSQL, with a backlog that has each order twice.
 */
@Isolated("Spring Boot sets up the logging anew")
final class SpeedSamplesIT {
  private static final Codec<OrderPlaced> CODEC = JacksonCodec.of(OrderPlaced.class);
  private static final List<String> ORDERS =
      IntStream.range(100, 300).mapToObj(Integer::toString).toList();

  private final String address = "memory://" + UUID.randomUUID();
  private final TopicSpec topic =
      TopicSpec.of("orders").lanes(2).groups("billing").deadLetters("orders.dead");
  @AutoClose private final Bowline bowline = Bowline.connect(address);
  private SampleDatabase database;
  @AutoClose private HikariDataSource pool;

  @BeforeEach
  void createBacklog() throws SQLException {
    database = SampleDatabase.create(SampleDatabase.Kind.POSTGRESQL);
    pool = database.openPool(17);
    bowline.admin().ensure(topic);
    List<Message> messages =
        ORDERS.stream()
            .map(id -> Message.of(new OrderPlaced(id, id, 1), CODEC).id("shop/" + id))
            .toList();
    try (ReliableProducer producer = bowline.producer("shop").open()) {
      assertTrue(producer.sendAll(messages).join().allConfirmed());
      assertTrue(producer.sendAll(messages).join().allConfirmed());
    }
  }

  @Test
  void anUnchangedListenerSharesTransactions() {
    drainWithSpring(BillingListener.class, "bowline.listeners.billing.messages-per-transaction=16");
    assertBilledOnceInFewerTransactions();
  }

  @Test
  void aSpringListenerBillsInBatches() {
    drainWithSpring(BatchListener.class);
    assertBilledOnceInFewerTransactions();
  }

  @Test
  void aPlainHandlerBillsInBatches() {
    PlainInvoices invoices =
        (connection, messages) ->
            new Invoices(SampleDatabase.sqlOn(connection))
                .createAll(messages.stream().map(message -> message.body(CODEC)).toList());
    try (JdbcInbox inbox = JdbcInbox.in(pool, "billing").open();
        bowline) {
      BatchHandler billAll =
          inbox.batchHandler((messages, connection) -> invoices.createAll(connection, messages));
      bowline.consumer(topic, "billing").startBatchesAcrossKeys(100, billAll);
      awaitDrained();
    }
    assertBilledOnceInFewerTransactions();
  }

  private void drainWithSpring(Class<?> listener, String... properties) {
    ConfigurableApplicationContext spring =
        BillingListener.application(listener, address, database).properties(properties).run();
    try (spring) {
      awaitDrained();
    }
  }

  private void awaitDrained() {
    Patience.until(
        "the backlog is handled",
        () -> bowline.admin().backlog("orders", "billing").messages() == 0);
  }

  private void assertBilledOnceInFewerTransactions() {
    JdbcTemplate sql = new JdbcTemplate(pool);
    assertEquals(ORDERS, sql.queryForList("select id from invoices order by id", String.class));
    int transactions = sql.queryForList("select distinct cast(xmin as text) from invoices").size();
    assertTrue(transactions < ORDERS.size(), transactions + " transactions");
  }

  @EnableAutoConfiguration
  static final class BatchListener {
    private final Invoices invoices;

    BatchListener(JdbcTemplate jdbc) {
      invoices = new Invoices(jdbc);
    }

    @BowlineListener(
        group = "billing",
        deadLetters = "orders.dead",
        inbox = true,
        acrossKeys = true)
    public void billAll(List<OrderPlaced> orders) {
      invoices.createAll(orders); // one JDBC batch
    }
  }

  private record Invoices(JdbcTemplate jdbc) {
    void createAll(List<OrderPlaced> orders) {
      jdbc.batchUpdate(
          "insert into invoices values (?, ?)",
          orders.stream().map(order -> new Object[] {order.id(), order.cents()}).toList());
    }
  }

  private interface PlainInvoices {
    void createAll(Connection connection, List<Received> messages);
  }
}
