// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.demo;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.codec.jackson.JacksonCodec;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.examples.beans.BeanService;
import io.bowline.examples.support.BeanDatabase;
import io.bowline.examples.support.KafkaRecords;
import io.bowline.examples.support.Order;
import io.bowline.examples.support.OwnJvm;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Codec;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.outbox.OutboxRelay;
import io.bowline.retry.Retry;
import io.bowline.retrystore.StoredKeys;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.transport.TopicSpec;
import java.math.BigDecimal;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;

/**
 * An incident for the console: a growing backlog, dead letters of three causes, a parked and a
 * waiting key, a parked outbox message, an outbox without a relay, a gap, and an order to search
 * for. The services keep running, so that replays and corrections take effect. {@code ./demo
 * console} runs it, always on a new Kafka, since it deletes records.
 */
public final class BeanIncident {
  private static final String TOPIC = "beans.deduct";
  private static final String DEAD_LETTER_TOPIC = "beans.dead";
  private static final String SOURCE = "trade-service";
  private static final String MAILER_GROUP = "mailer";
  private static final String ANALYTICS_GROUP = "analytics";
  private static final String LOYALTY_GROUP = "loyalty";
  private static final int LANES = 4;
  private static final int USERS = 40;
  private static final int INITIAL_ORDERS_PER_USER = 6;
  private static final int LOST_ORDERS = 3;
  private static final int TOO_LARGE_BYTES = 1_200_000;
  private static final String USER_WITH_PARTNER_DOWN = Order.userName(12);
  private static final List<String> USERS_WITHOUT_ADDRESS =
      List.of(Order.userName(21), Order.userName(34));

  private static final String CUSTOMER_TO_SEARCH_FOR = "Anna Müller";
  private static final List<String> CUSTOMERS = List.of("Bert Weber", "Chen Wei", "Dora Novak");
  private static final int FIRST_ORDER_ID = 500_000;
  private static final String TRACE_HEADER = "trace-id";
  private static final Codec<PlacedOrder> JSON = JacksonCodec.of(PlacedOrder.class);

  /**
   * The body of a message.
   *
   * @param number 1, 2, 3 … for each user
   */
  record PlacedOrder(String order, String user, String customer, int number, BigDecimal price) {}

  private final String brokerAddress;
  private final Bowline bowline;
  private final DataSource tradeDatabase;
  private final DataSource beanDatabase;
  private final JdbcOutbox outbox;
  private final Map<Integer, Integer> lastOrderNumberByUser = new HashMap<>();
  private final AtomicInteger deductedCount = new AtomicInteger();
  private int orderCount;
  private volatile boolean mailServerIsDown = true;

  private BeanIncident(
      String brokerAddress, Bowline bowline, DataSource tradeDatabase, DataSource beanDatabase) {
    this.brokerAddress = brokerAddress;
    this.bowline = bowline;
    this.tradeDatabase = tradeDatabase;
    this.beanDatabase = beanDatabase;
    this.outbox =
        JdbcOutbox.in(tradeDatabase, "trades")
            .keySequences(SOURCE)
            .keepSent(Duration.ofHours(1))
            .scheduling();
  }

  /** Runs until the console ends. */
  public static void main(String[] args) throws Exception {
    if (args.length > 0) {
      System.err.println(
          "./demo console takes no arguments; for your own broker run ./bowline console ADDRESS");
      System.exit(2);
    }
    System.out.println("Starting Kafka, two databases and five services …");
    String address = LocalKafka.startNew().address();
    int status;
    try (BeanDatabase trades = BeanDatabase.openOrStart(null);
        BeanDatabase beans = BeanDatabase.openOrStart(null);
        HikariDataSource tradeDatabase = BeanDatabase.newPool(trades.url(), 12);
        HikariDataSource beanDatabase = BeanDatabase.newPool(beans.url(), 12);
        Bowline bowline = Patience.connect(address)) {
      JdbcSchema.of(tradeDatabase).create();
      JdbcSchema.of(beanDatabase).create();
      BeanIncident incident = new BeanIncident(address, bowline, tradeDatabase, beanDatabase);
      incident.causeIncident(trades.url(), beans.url());
      status =
          incident.placeOrdersUntilConsoleExits(startConsole(address, trades.url(), beans.url()));
    }
    System.exit(status);
  }

  private static Process startConsole(String address, String tradeStore, String beanStore)
      throws Exception {
    ProcessBuilder how = OwnJvm.prepareBowline("console", address, "--allow-changes");
    how.command().addAll(List.of("--store", tradeStore, "--store", beanStore));
    how.command().addAll(List.of("--key-sequences", SOURCE, "--every", "2s"));
    how.command().add("--timeout=" + Patience.connect().toSeconds() + "s");
    Process console = how.inheritIO().start();
    Runtime.getRuntime().addShutdownHook(new Thread(console::destroy));
    return console;
  }

  /**
   * Starts the services and causes the problems that the console shows. The relay and the consumers
   * are closed with the connection.
   */
  private void causeIncident(String tradeStore, String beanStore) throws Exception {
    TopicSpec spec =
        TopicSpec.of(TOPIC)
            .lanes(LANES)
            .groups(BeanService.GROUP, LOYALTY_GROUP)
            .deadLetters(DEAD_LETTER_TOPIC);
    bowline.admin().ensure(spec);
    OutboxRelay.of(outbox, bowline.producer(SOURCE)).start();
    deleteUnreadOrdersAtBroker();

    bowline
        .admin()
        .ensure(spec.groups(BeanService.GROUP, MAILER_GROUP, ANALYTICS_GROUP, LOYALTY_GROUP));
    placeOrderRounds(INITIAL_ORDERS_PER_USER);
    appendToOutbox(
        List.of(newMessage(3, "a hundred beans"), newMessage(18, "x".repeat(TOO_LARGE_BYTES))));
    placeOrderToSearchFor();
    ReliableConsumer beans = startBeanService();
    ReliableConsumer loyalty = startLoyaltyService();
    bowline.consumer(TOPIC, ANALYTICS_GROUP).rateLimit(2).start(_ -> {});
    bowline
        .consumer(TOPIC, MAILER_GROUP)
        .retry(Retry.attempts(1))
        .deadLetters(DEAD_LETTER_TOPIC)
        .start(this::sendMail);

    StoredKeys keys = JdbcRetryStore.in(beanDatabase).keys(TOPIC, BeanService.GROUP);
    Patience.until("a key is parked", () -> !keys.parked(1).isEmpty(), beans::health);
    Patience.until("a gap is found", () -> !beans.gaps().isEmpty(), beans::health);
    Patience.until("loyalty finds it too", () -> !loyalty.gaps().isEmpty(), loyalty::health);
    Patience.until("a message is refused", () -> !outbox.parked(1).isEmpty());
    Patience.until("the mailer is done", () -> hasNoBacklog(MAILER_GROUP));
    mailServerIsDown = false;
    System.out.println(
        """
        The mailer's server was down, and is back: replay its dead letters.
        The broker has lost 3 orders of user-7: on the page Gaps, resend them to both groups.
        The bean service has parked user-3, and waits with user-12.
        An order of user-18 is too large for the broker, and analytics falls behind.
        The outbox of refunds has no relay. Search for müller to see where her order is,
        or for its number order-4711, or its header trace-4bf92f35.
        Before you resend the gap, see in another terminal which orders loyalty lacks:
          STORE='%s'
          OUTBOX_STORE='%s'
          ./bowline reconcile %s "$STORE" %s %s --outbox-store "$OUTBOX_STORE" --until now
        Ctrl-C ends everything.\
        """
            .formatted(beanStore, tradeStore, brokerAddress, TOPIC, LOYALTY_GROUP));
  }

  /**
   * Places an order that each group treats differently, with a refund that no relay sends and a
   * repetition that is scheduled.
   */
  private void placeOrderToSearchFor() throws Exception {
    Message order =
        nextOrder(12, "order-4711", CUSTOMER_TO_SEARCH_FOR).header(TRACE_HEADER, "trace-4bf92f35");
    appendToOutbox(List.of(order));
    JdbcOutbox refunds = JdbcOutbox.in(tradeDatabase, "refunds").keySequences(SOURCE);
    refunds.inTransaction(connection -> refunds.append(connection, order.type("order.refunded")));
    outbox.inTransaction(connection ->
        outbox.schedule(
            connection, order.type("order.repeated"), Instant.now().plus(Duration.ofDays(7))));
  }

  /** Deletes orders while the services are stopped, as a short retention would. */
  private void deleteUnreadOrdersAtBroker() throws Exception {
    placeOrderRounds(1);
    try (ReliableConsumer beans = startBeanService();
        ReliableConsumer loyalty = startLoyaltyService()) {
      Patience.until("the first are deducted", () -> deductedCount.get() >= USERS, beans::health);
      Patience.until("loyalty has them", () -> hasNoBacklog(LOYALTY_GROUP), loyalty::health);
    }
    for (int i = 0; i < LOST_ORDERS; i++) {
      appendToOutbox(List.of(nextOrder(7)));
    }
    Patience.until("the orders are sent", () -> outbox.pending().rows() == 0);
    deleteAllRecords();
  }

  private void deleteAllRecords() throws InterruptedException, ExecutionException {
    for (int lane = 0; lane < LANES; lane++) {
      KafkaRecords.deleteBefore(brokerAddress, TOPIC, lane, -1); // offset -1 is the end of the lane
    }
  }

  private boolean hasNoBacklog(String group) {
    return bowline.admin().backlog(TOPIC, group).messages() == 0;
  }

  /** Places ten orders per second, of which analytics processes two, until the console ends. */
  private int placeOrdersUntilConsoleExits(Process console) throws Exception {
    for (int user = 0; !console.waitFor(100, TimeUnit.MILLISECONDS); user = (user + 1) % USERS) {
      appendToOutbox(List.of(nextOrder(user)));
    }
    return console.exitValue();
  }

  private void placeOrderRounds(int rounds) throws Exception {
    List<Message> orders = new ArrayList<>();
    for (int i = 0; i < rounds * USERS; i++) {
      orders.add(nextOrder(i % USERS));
    }
    appendToOutbox(orders);
  }

  private Message nextOrder(int user) {
    int orderId = FIRST_ORDER_ID + orderCount++;
    return nextOrder(user, "order-" + orderId, CUSTOMERS.get(user % CUSTOMERS.size()))
        .header(TRACE_HEADER, String.format(Locale.ROOT, "trace-%08x", orderId));
  }

  private Message nextOrder(int user, String order, String customer) {
    int number = lastOrderNumberByUser.merge(user, 1, Integer::sum);
    String name = Order.userName(user);
    return Message.to(TOPIC)
        .key(name)
        .body(new PlacedOrder(order, name, customer, number, new BigDecimal("12.50")), JSON)
        .type("order.placed");
  }

  private static Message newMessage(int user, String text) {
    return Message.to(TOPIC).key(Order.userName(user)).text(text);
  }

  private void appendToOutbox(List<Message> messages) throws Exception {
    outbox.inTransaction(connection -> outbox.append(connection, messages));
  }

  private ReliableConsumer startBeanService() {
    return bowline
        .consumer(TOPIC, BeanService.GROUP)
        .concurrency(4)
        .retry(Retry.attempts(20).backoff(Duration.ofMinutes(10), Duration.ofHours(1)))
        .retryStore(JdbcRetryStore.in(beanDatabase), Duration.ofSeconds(5))
        .gapStore(JdbcGapStore.in(beanDatabase))
        .deadLetters(DEAD_LETTER_TOPIC)
        .parkKey()
        .start(
            JdbcInbox.in(beanDatabase, BeanService.GROUP)
                .open()
                .handler((order, _) -> deductBeans(order)));
  }

  /** With an inbox and a gap store, this group can be reconciled. */
  private ReliableConsumer startLoyaltyService() {
    return bowline
        .consumer(TOPIC, LOYALTY_GROUP)
        .gapStore(JdbcGapStore.in(beanDatabase))
        .start(JdbcInbox.in(beanDatabase, LOYALTY_GROUP).open().handler((_, _) -> {}));
  }

  private void deductBeans(Received message) {
    PlacedOrder order = message.body(JSON);
    if (order.user().equals(USER_WITH_PARTNER_DOWN) && order.number() > 1) {
      throw new IllegalStateException("The partner of " + order.user() + " does not answer");
    }
    deductedCount.incrementAndGet();
    if (order.user().equals(Order.userName(7))
        && order.number() > 1
        && order.number() <= 1 + LOST_ORDERS) {
      System.out.printf(
          "The bean service has received the lost order %d of %s.%n", order.number(), order.user());
    }
  }

  private void sendMail(Received message) throws SocketTimeoutException {
    PlacedOrder order = message.body(JSON);
    if (USERS_WITHOUT_ADDRESS.contains(order.user()) && order.number() <= INITIAL_ORDERS_PER_USER) {
      throw new Unprocessable("No mail address for " + order.user());
    }
    if (mailServerIsDown && order.number() > INITIAL_ORDERS_PER_USER / 2) {
      throw new SocketTimeoutException("The mail server did not answer within 5000 ms");
    }
  }
}
