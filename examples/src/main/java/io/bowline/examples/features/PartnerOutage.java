// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.features;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.examples.beans.BeanService;
import io.bowline.examples.support.BeanDatabase;
import io.bowline.examples.support.Order;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKey;
import io.bowline.retrystore.StoredKeys;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.io.PrintStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import javax.sql.DataSource;

/**
 * The partner of one user is down. That user's deductions wait in a retry store while the other
 * users of the same lane go on; they survive a restart, and are then applied once and in order.
 * Another user's malformed order is parked and corrected. {@code ./demo partner-outage [address
 * [jdbc:…]]} runs it; without an address Kafka is started, and without a database an H2. The exit
 * status is 0 only if every order was deducted once, and each user's in order.
 */
public final class PartnerOutage {
  private static final int USERS = 5;
  private static final int ORDERS_PER_USER = 10;
  private static final String USER_WITH_PARTNER_DOWN = Order.userName(0);
  private static final Order MALFORMED_ORDER = new Order(Order.userName(1), 4, 100);

  private final PrintStream out = System.out;
  private final String topic = "beans." + Long.toString(System.nanoTime(), 36);
  private final BeanTables tables = new BeanTables(topic);
  private final String address;
  private final DataSource database;

  /** The numbers of each user's orders, as they were handled. */
  private final Map<String, List<Integer>> handledNumbersByUser = new ConcurrentHashMap<>();

  private volatile boolean partnerIsDown = true;

  PartnerOutage(String address, DataSource database) {
    this.address = address;
    this.database = database;
  }

  /** Runs the example. */
  public static void main(String[] args) throws Exception {
    if (args.length > 2
        || (args.length > 0 && (!args[0].contains("://") || args[0].startsWith("jdbc:")))
        || (args.length > 1 && !args[1].startsWith("jdbc:"))) {
      System.err.println("Usage: demo partner-outage [kafka://… [jdbc:postgresql://…]]");
      System.exit(2);
    }
    String address = args.length > 0 ? args[0] : Servers.kafka().address();
    boolean right;
    try (BeanDatabase place = BeanDatabase.openOrStart(args.length > 1 ? args[1] : null);
        HikariDataSource database = BeanDatabase.newPool(place.url(), 8)) {
      right = new PartnerOutage(address, database).run();
    }
    System.exit(right ? 0 : 1);
  }

  /**
   * Runs the example, and returns whether every order was deducted once, and each user's in order.
   */
  boolean run() throws SQLException {
    tables.createTablesAndUsers(database, USERS);
    StoredKeys keys = JdbcRetryStore.in(database).keys(topic, BeanService.GROUP);
    try (Bowline bowline = Patience.connect(address);
        JdbcInbox inbox = JdbcInbox.in(database, BeanService.GROUP).open()) {
      bowline
          .admin()
          .ensure(
              TopicSpec.of(topic).lanes(1).groups(BeanService.GROUP).deadLetters(topic + ".dead"));
      sendOrders(bowline);

      int held = ORDERS_PER_USER + (ORDERS_PER_USER - MALFORMED_ORDER.number() + 1);
      try (ReliableConsumer beans = startBeanService(bowline, inbox)) {
        Patience.until(
            "all orders are deducted or stored",
            () ->
                countHandled() == USERS * ORDERS_PER_USER - held
                    && keys.summary().messages() >= held,
            beans::health);
        out.printf("%d orders are deducted, and %d wait in the store%n", countHandled(), held);
      }

      try (ReliableConsumer restarted = startBeanService(bowline, inbox)) {
        StoredKey parked = keys.parked(1).getFirst();
        String user = parked.key().orElseThrow();
        out.printf("After a restart %s is still parked: %s%n", user, parked.reason());
        keys.edit(
            // As `bowline retries edit` does.
            user, parked.messageId(), MALFORMED_ORDER.text().getBytes(UTF_8));

        out.printf("The partner of %s is back%n", USER_WITH_PARTNER_DOWN);
        partnerIsDown = false;
        keys.retry(USER_WITH_PARTNER_DOWN); // ends the back-off, as `bowline retries retry` does
        Patience.until("the store is empty", () -> keys.summary().keys() == 0, restarted::health);
      }
    }
    return checkAndPrintResult();
  }

  private void sendOrders(Bowline bowline) {
    try (ReliableProducer trades = bowline.producer("trade-service").open()) {
      for (int i = 0; i < USERS * ORDERS_PER_USER; i++) {
        Order order = new Order(Order.userName(i % USERS), i / USERS + 1, 100);
        String text = order.equals(MALFORMED_ORDER) ? "a hundred beans" : order.text();
        trades.send(Message.to(topic).key(order.user()).text(text)).join();
      }
    }
  }

  /** Starts the bean service, which remembers nothing of an earlier one. */
  private ReliableConsumer startBeanService(Bowline bowline, JdbcInbox inbox) {
    RetryStore store = JdbcRetryStore.in(database);
    return bowline
        .consumer(topic, BeanService.GROUP)
        .concurrency(4)
        .retry(Retry.attempts(20).backoff(Duration.ofMinutes(10), Duration.ofHours(1)))
        .retryStore(store, Duration.ofSeconds(5))
        .deadLetters(topic + ".dead")
        .parkKey()
        .start(inbox.handler(this::deduct));
  }

  private void deduct(Received message, Connection connection) throws SQLException {
    Order order = Order.parse(message);
    if (partnerIsDown && order.user().equals(USER_WITH_PARTNER_DOWN)) {
      throw new IllegalStateException("The partner of " + order.user() + " does not answer");
    }
    tables.deduct(order, connection);
    handledNumbersByUser
        .computeIfAbsent(order.user(), _ -> new CopyOnWriteArrayList<>())
        .add(order.number());
  }

  private int countHandled() {
    return handledNumbersByUser.values().stream().mapToInt(List::size).sum();
  }

  private boolean checkAndPrintResult() throws SQLException {
    List<Integer> numbers = IntStream.rangeClosed(1, ORDERS_PER_USER).boxed().toList();
    int deducted = tables.readDeductions(database).size();
    boolean inOrder = handledNumbersByUser.values().stream().allMatch(numbers::equals);
    boolean right =
        deducted == USERS * ORDERS_PER_USER && inOrder && tables.countWrongBalances(database) == 0;
    out.printf(
        "RESULT ordered=%d deducted=%d in order=%b right=%b%n",
        USERS * ORDERS_PER_USER, deducted, inOrder, right);
    return right;
  }
}
