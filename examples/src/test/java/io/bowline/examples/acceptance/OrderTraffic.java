// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.acceptance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.h2.jdbcx.JdbcDataSource;

/**
 * A service that places twenty orders a second through an outbox, and bills them through an inbox,
 * while a test works on its broker.
 */
final class OrderTraffic implements AutoCloseable {
  private static final int CUSTOMERS = 8;
  private static final String PADDING = " ".repeat(1_000);

  private final JdbcDataSource database = new JdbcDataSource();
  private final ScheduledExecutorService shopThread = Executors.newSingleThreadScheduledExecutor();
  private final AtomicInteger placed = new AtomicInteger();
  private final Bowline bowline;
  private final JdbcOutbox outbox;
  private final JdbcInbox inbox;
  private final ReliableConsumer consumer;
  private final ScheduledFuture<?> placing;

  OrderTraffic(String broker) throws SQLException {
    database.setURL("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    JdbcSchema.of(database).create();
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("create table invoice (position int auto_increment, order_number int)");
    }
    bowline = Patience.connect(broker);
    TopicSpec topic = TopicSpec.of("orders").lanes(4).groups("billing");
    bowline.admin().ensure(topic);
    outbox = JdbcOutbox.in(database, "shop");
    OutboxRelay.of(outbox, bowline.producer("shop")).start();
    inbox = JdbcInbox.in(database, "billing").open();
    consumer =
        bowline
            .consumer(topic, "billing")
            .gapStore(JdbcGapStore.in(database))
            .start(inbox.handler(OrderTraffic::bill));
    placing = shopThread.scheduleWithFixedDelay(this::placeOrder, 0, 50, TimeUnit.MILLISECONDS);
  }

  private void placeOrder() {
    int number = placed.get();
    Message order = Message.to("orders").key("c" + number % CUSTOMERS).text(number + PADDING);
    try {
      outbox.inTransaction(connection -> outbox.append(connection, order));
    } catch (Exception failure) {
      throw new IllegalStateException("Order " + number + " was not placed", failure);
    }
    placed.incrementAndGet();
  }

  private static void bill(Received order, Connection connection) throws SQLException {
    try (PreparedStatement insert =
        connection.prepareStatement("insert into invoice (order_number) values (?)")) {
      insert.setInt(1, Integer.parseInt(order.text().strip()));
      insert.executeUpdate();
    }
  }

  Health health() {
    return bowline.health();
  }

  /** Waits until the orders so far, and a hundred more, are billed. */
  void awaitProgress() {
    int target = placed.get() + 100;
    Patience.until("orders are billed", () -> readInvoices().size() >= target, this::health);
  }

  /** Places no more orders, and checks that each is billed once, in its customer's order. */
  void stopAndCheckLedger() {
    placing.cancel(false);
    shopThread.shutdown();
    Patience.until("the last order is placed", shopThread::isTerminated);
    Patience.until("all is billed", () -> readInvoices().size() >= placed.get(), this::health);
    Patience.until("all is well", () -> health().status() == Health.Status.UP, this::health);

    Comparator<Integer> byCustomer = Comparator.comparingInt(number -> number % CUSTOMERS);
    assertEquals(
        IntStream.range(0, placed.get()).boxed().sorted(byCustomer).toList(),
        readInvoices().stream().sorted(byCustomer).toList());
    assertEquals(List.of(), consumer.gaps());
  }

  private List<Integer> readInvoices() {
    List<Integer> numbers = new ArrayList<>();
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement();
        ResultSet row =
            statement.executeQuery("select order_number from invoice order by position")) {
      while (row.next()) {
        numbers.add(row.getInt(1));
      }
    } catch (SQLException failure) {
      throw new IllegalStateException("Cannot read the invoices", failure);
    }
    return numbers;
  }

  @Override
  public void close() {
    shopThread.shutdown();
    bowline.close();
    inbox.close();
  }
}
