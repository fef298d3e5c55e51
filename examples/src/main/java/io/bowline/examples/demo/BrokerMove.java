// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.examples.support.BeanDatabase;
import io.bowline.examples.support.OwnJvm;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.retrystore.StoredKeys;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.io.BufferedReader;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Three services change their broker while the shop takes 200 orders a second. Billing has parked
 * keys, shipping has a backlog and dead letters, and {@code bowline move} is killed once. {@code
 * ./demo move} runs it.
 */
public final class BrokerMove {
  private static final Map<String, Supplier<BrokerServer>> BROKERS =
      Map.of("kafka", Servers::kafka, "rabbitmq", Servers::rabbitmq, "rocketmq", Servers::rocketmq);
  private static final String BILLING_GROUP = "billing";
  private static final String SHIPPING_GROUP = "shipping";
  private static final int CUSTOMERS = 100;
  private static final int ORDERS_PER_TRANSACTION = 10;
  private static final int TRANSACTION_INTERVAL_MILLIS = 50;
  private static final int BACKLOG_ORDERS = 1_000;

  /** This many of the first orders fail until the move is over. */
  private static final int FAILING_ORDERS = 10;

  private final String topic = "orders-" + Long.toString(System.nanoTime(), 36);
  private final String deadLetterTopic = topic + "-dead";
  private final TopicSpec spec =
      TopicSpec.of(topic).groups(BILLING_GROUP, SHIPPING_GROUP).deadLetters(deadLetterTopic);
  private final DataSource database;
  private final JdbcOutbox outbox;
  private final AtomicInteger orderCount = new AtomicInteger();
  private final AtomicInteger failedTransactions = new AtomicInteger();
  private final AtomicInteger gapCount = new AtomicInteger();
  private volatile boolean failingOrdersRepaired;

  private BrokerMove(DataSource database) throws SQLException {
    this.database = database;
    this.outbox = JdbcOutbox.in(database, "shop");
    JdbcSchema.of(database).create();
    try (Connection connection = database.getConnection();
        Statement sql = connection.createStatement()) {
      sql.execute(
          "create table applied (turn bigint generated always as identity, service varchar(20), n"
              + " int)");
    }
  }

  /** The arguments are two brokers, or none. */
  public static void main(String[] args) throws Exception {
    List<String> kinds = args.length == 0 ? List.of("rabbitmq", "kafka") : List.of(args);
    if (kinds.size() != 2
        || kinds.get(0).equals(kinds.get(1))
        || !BROKERS.keySet().containsAll(kinds)) {
      System.err.println("Usage: demo move [OLD NEW], with two of kafka, rabbitmq and rocketmq");
      System.exit(2);
    }
    System.out.printf("Starting %s, %s and a database …%n", kinds.get(0), kinds.get(1));
    List<String> addresses =
        kinds.stream()
            .map(kind -> Objects.requireNonNull(BROKERS.get(kind)).get().address())
            .toList();
    boolean fine = false;
    try (BeanDatabase place = BeanDatabase.openOrStart(null);
        HikariDataSource database = BeanDatabase.newPool(place.url(), 32)) {
      fine = new BrokerMove(database).runScenario(addresses.get(0), addresses.get(1), place.url());
    } catch (Exception | AssertionError failure) {
      System.out.println("RESULT failed: " + failure);
    }
    System.exit(fine ? 0 : 1);
  }

  private boolean runScenario(String oldAddress, String newAddress, String store) throws Exception {
    List<String> command =
        List.of(
            "move",
            oldAddress,
            newAddress,
            topic,
            "--store",
            store,
            "--group",
            BILLING_GROUP,
            "--group",
            SHIPPING_GROUP,
            "--lanes=12",
            "--timeout=" + Patience.connect().toSeconds() + "s",
            "--wait=" + Patience.limit().toSeconds() + "s");
    ScheduledExecutorService shop = Executors.newSingleThreadScheduledExecutor();
    try (Bowline fresh = Patience.connect(newAddress)) {
      try (Bowline old = Patience.connect(oldAddress)) {
        old.admin().ensure(spec);
        ReliableConsumer shipping = startServices(old);
        var _ =
            shop.scheduleAtFixedRate(
                this::placeOrderBatch, 0, TRANSACTION_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        Patience.until(
            "orders are shipped",
            () -> countAppliedOrders("where service = 'shipping'") > 2 * CUSTOMERS);
        shipping.pause("to build up a backlog");
        System.out.println("The shop takes 200 orders a second, and shipping falls behind.");
        awaitMoreOrders();

        System.out.println(
            "\nInstances with the new address start too early. Shipping there says:");
        Health early = startServices(fresh).health();
        System.out.println("  " + early.status() + ": " + early.reason());

        runMoveCommand(command, "Waiting for group " + SHIPPING_GROUP);
        System.out.println("\nThe command is killed, and started again. Shipping catches up.");
        shipping.resume();
        if (runMoveCommand(command, null) != 0) {
          throw new IllegalStateException("bowline move has failed");
        }
      }
      System.out.println(
          "\nThe old instances are stopped. Parked keys and dead letters are retried.");
      awaitMoreOrders();
      shop.shutdown();
      Patience.until("the shop has closed", shop::isTerminated);
      retryFailedOrders(fresh);
    }
    return checkAndPrintResult();
  }

  /**
   * Starts the relay and both consumers, which end with their connection. Returns the consumer of
   * shipping.
   */
  private ReliableConsumer startServices(Bowline broker) {
    OutboxRelay.of(outbox, broker.producer("shop").watermarks(Duration.ofSeconds(2))).start();
    configureConsumer(broker, BILLING_GROUP)
        .retryStore(JdbcRetryStore.in(database), Duration.ofSeconds(5))
        .parkKey()
        .start(newInboxHandler(BILLING_GROUP));
    return configureConsumer(broker, SHIPPING_GROUP).start(newInboxHandler(SHIPPING_GROUP));
  }

  private ConsumerBuilder configureConsumer(Bowline broker, String group) {
    return broker
        .consumer(spec, group)
        .concurrency(4)
        .gapStore(JdbcGapStore.in(database))
        .onGap(_ -> gapCount.incrementAndGet());
  }

  private Handler newInboxHandler(String group) {
    return JdbcInbox.in(database, group)
        .open()
        .handler((order, connection) -> {
          int number = Integer.parseInt(order.text());
          if (number < FAILING_ORDERS && !failingOrdersRepaired) {
            throw new Unprocessable("The customer has no account");
          }
          try (PreparedStatement insert =
              connection.prepareStatement("insert into applied (service, n) values (?, ?)")) {
            insert.setString(1, group);
            insert.setInt(2, number);
            insert.executeUpdate();
          }
        });
  }

  private void placeOrderBatch() {
    List<Message> batch =
        IntStream.range(orderCount.get(), orderCount.get() + ORDERS_PER_TRANSACTION)
            .mapToObj(
                n -> Message.to(topic).key("customer-" + n % CUSTOMERS).text(Integer.toString(n)))
            .toList();
    try {
      outbox.inTransaction(connection -> outbox.append(connection, batch));
      orderCount.addAndGet(ORDERS_PER_TRANSACTION);
    } catch (Exception _) {
      failedTransactions.incrementAndGet();
    }
  }

  private void awaitMoreOrders() {
    int goal = orderCount.get() + BACKLOG_ORDERS;
    Patience.until("more orders are taken", () -> orderCount.get() >= goal);
  }

  /** Runs the command, and kills it at the first line that begins with this text. */
  private static int runMoveCommand(List<String> command, @Nullable String killAtLinePrefix)
      throws Exception {
    System.out.println(
        "\n$ bowline move OLD NEW TOPIC --store STORE --group billing --group shipping --lanes 12");
    Process process =
        OwnJvm.prepareBowline(command.toArray(String[]::new)).redirectErrorStream(true).start();
    try (BufferedReader lines = process.inputReader(UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        System.out.println("  " + line);
        if (killAtLinePrefix != null && line.startsWith(killAtLinePrefix)) {
          return process.destroyForcibly().waitFor();
        }
      }
    }
    if (killAtLinePrefix != null) {
      throw new IllegalStateException("bowline move has ended although shipping has a backlog");
    }
    return process.waitFor();
  }

  private void retryFailedOrders(Bowline broker) {
    StoredKeys parked = JdbcRetryStore.in(database).keys(topic, BILLING_GROUP);
    long all = 2L * orderCount.get();
    awaitAppliedOrders(() -> all - FAILING_ORDERS - parked.summary().messages());
    failingOrdersRepaired = true;
    IntStream.range(0, FAILING_ORDERS).forEach(customer -> parked.retry("customer-" + customer));
    broker.replay(deadLetterTopic, SHIPPING_GROUP).all().run(Patience.limit());
    awaitAppliedOrders(() -> all);
  }

  /**
   * Waits until this many orders are applied. It gives up only if there is no progress, since on a
   * slow machine the outbox has collected more orders.
   */
  private void awaitAppliedOrders(LongSupplier goal) {
    for (long applied = countAppliedOrders("");
        applied < goal.getAsLong();
        applied = countAppliedOrders("")) {
      System.out.printf("  %d of %d are applied%n", applied, 2 * orderCount.get());
      long next = applied + 5 * BACKLOG_ORDERS;
      boolean reached =
          Patience.holdsWithin(
              Patience.limit(), () -> countAppliedOrders("") >= Math.min(next, goal.getAsLong()));
      if (!reached && countAppliedOrders("") == applied) {
        return; // the result counts the rest as lost
      }
    }
  }

  /**
   * Prints the result of the example, and returns whether it is correct. A dead letter lets later
   * orders pass, so its replay is not counted as out of order.
   */
  private boolean checkAndPrintResult() {
    long once = queryNumber("select count(*) from (select distinct service, n from applied)");
    long lost = 2L * orderCount.get() - once;
    long twice = countAppliedOrders("") - once;
    long outOfOrder =
        queryNumber(
            ("select count(*) from (select n, lag(n) over (partition by service, mod(n, %s) order"
                 + " by turn) as earlier from applied where service = 'billing' or n >= %s) where"
                 + " earlier > n")
                .formatted(CUSTOMERS, FAILING_ORDERS));
    int allGaps =
        gapCount.get()
            + spec.groups().stream()
                .mapToInt(group -> JdbcGapStore.in(database).gaps(topic, group).size())
                .sum();
    System.out.printf(
        "RESULT orders=%d lost=%d twice=%d outOfOrder=%d gaps=%d failedTransactions=%d%n",
        orderCount.get(), lost, twice, outOfOrder, allGaps, failedTransactions.get());
    return LongStream.of(lost, twice, outOfOrder, allGaps, failedTransactions.get())
        .allMatch(wrong -> wrong == 0);
  }

  private long countAppliedOrders(String whereClause) {
    return queryNumber("select count(*) from applied " + whereClause);
  }

  private long queryNumber(String query) {
    try (Connection connection = database.getConnection();
        Statement sql = connection.createStatement();
        ResultSet row = sql.executeQuery(query)) {
      return row.next() ? row.getLong(1) : 0;
    } catch (SQLException failure) {
      throw new IllegalStateException("The applied orders cannot be counted", failure);
    }
  }
}
