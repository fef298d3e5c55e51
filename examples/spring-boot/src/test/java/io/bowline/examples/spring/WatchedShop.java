// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.testkit.Patience;
import io.bowline.testkit.faults.FaultProxy;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.testkit.servers.LocalPostgres;
import io.bowline.testkit.servers.LocalPostgresReplica;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.testkit.servers.LocalRocket;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * The recommended service with servers of its own, a Prometheus, an operator and a ledger. It
 * reaches its database through an address that can move or go silent.
 *
 * <p>A restored shop gives out its order numbers again. So each order buys a product of its own,
 * whose name is the order's id, and whose count of sales says how often it was billed.
 */
final class WatchedShop {
  /** The alert for lost commits ends only with time. */
  private static final String PAGES = "ALERTS{severity='page', alertname!='BowlineCommitsLost'}";

  private static final String SENDER_ONLY = "--bowline.listeners.billing.auto-startup=false";

  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private final List<Replica> running = new ArrayList<>();
  private final Map<String, Integer> expectedInvoices = new TreeMap<>();
  private final Path logs;
  private final String profile;
  private final BrokerServer broker;
  private final BrokerServer primary;
  private final FaultProxy link;
  private final Prometheus prometheus;
  private final Operator operator;
  private BrokerServer database;
  private @Nullable Replica sender;
  private @Nullable BrokerServer senderDatabase;
  private int instancesStarted;
  private int ordersPlaced;

  /** Starts the servers. The profile names the broker. */
  WatchedShop(Path logs, Path metrics, String profile, Supplier<BrokerServer> newDatabase)
      throws IOException {
    this.logs = Files.createDirectories(logs);
    this.profile = profile;
    broker = closeLater(startBroker(profile));
    primary = closeLater(newDatabase.get());
    database = primary;
    link = closeLater(FaultProxy.to("127.0.0.1", portOf(primary)));
    prometheus = closeLater(new Prometheus(logs, metrics));
    operator = new Operator(broker.address(), movingAddress(), running);
    operator.createAccountOn(broker);
    if (primary.address().startsWith("jdbc:postgresql")) {
      String limits = Manual.sql(Manual.page("operation/database-failures.md"), "alter role shop");
      sql().execute(limits.replace("role shop", "role postgres"));
    }
  }

  static BrokerServer startBroker(String profile) {
    return switch (profile) {
      case "kafka" -> LocalKafka.startNew();
      case "rabbitmq" -> LocalRabbit.startNewest();
      default -> LocalRocket.startNew();
    };
  }

  private <T extends AutoCloseable> T closeLater(T resource) {
    resources.push(resource);
    return resource;
  }

  private static int portOf(BrokerServer postgres) {
    return URI.create(postgres.address().substring("jdbc:".length())).getPort();
  }

  private String movingAddress() {
    return primary.address().replace(":" + portOf(primary) + "/", ":" + link.port() + "/");
  }

  /** Starts one instance, whose database holds the orders and the invoices. */
  void open() throws IOException {
    startService();
    Operator.createAccounts(database.address());
    sql()
        .update(
            IntStream.range(1, 100)
                .mapToObj(n -> "('order-" + n + "', 0, 0)")
                .collect(Collectors.joining(", ", "insert into product values ", "")));
  }

  /** Starts an instance that only bills, and one with another database that takes the orders. */
  void openWithSender() throws IOException {
    senderDatabase = closeLater(LocalPostgres.startNew());
    sender = launch(senderDatabase.address(), SENDER_ONLY);
    open();
    sender.awaitHealthy();
    Operator.createAccounts(senderDatabase.address());
  }

  /** Replaces the instance that takes the orders, whose messages then have new numbers. */
  void deploySender() throws IOException {
    Objects.requireNonNull(sender).terminate();
    sender = launch(Objects.requireNonNull(senderDatabase).address(), SENDER_ONLY);
    sender.awaitHealthy();
  }

  /** Starts the instance that bills. */
  void startService() throws IOException {
    Replica service = launch(movingAddress());
    running.add(service);
    service.awaitHealthy();
    prometheus.scrape(service);
  }

  private Replica launch(String address, String... settings) throws IOException {
    List<String> all = new ArrayList<>(List.of(settings));
    all.add("--spring.profiles.active=" + profile);
    all.addAll(Replica.LISTENERS_ENDPOINT); // a group's pause would be in the drills' backups
    Path log = logs.resolve(instancesStarted++ + ".log");
    return closeLater(new Replica(log, address, broker.address(), all.toArray(String[]::new)));
  }

  void stopService() {
    running.removeFirst().terminate();
  }

  Replica service() {
    return running.getFirst();
  }

  boolean hasSender() {
    return sender != null;
  }

  BrokerServer broker() {
    return broker;
  }

  BrokerServer database() {
    return database;
  }

  /** The address of the database that holds the outbox, with the operator's login. */
  String outboxAddress() {
    return Operator.as("operator", Objects.requireNonNullElse(senderDatabase, database).address());
  }

  FaultProxy link() {
    return link;
  }

  Prometheus prometheus() {
    return prometheus;
  }

  Operator operator() {
    return operator;
  }

  /** Runs each statement on a new connection to the current primary. */
  JdbcTemplate sql() {
    return new JdbcTemplate(new DriverManagerDataSource(database.address()));
  }

  LocalPostgresReplica startReplica() {
    return closeLater(LocalPostgresReplica.startNew(primary));
  }

  /** Starts a replica that has all commits so far, and gets no later one. */
  LocalPostgresReplica startLaggingReplica() {
    LocalPostgresReplica replica = startReplica();
    replica.replication().freeze();
    return replica;
  }

  void failOverTo(LocalPostgresReplica replica) {
    link.refuseConnections();
    link.cutAll();
    primary.kill();
    replica.promote();
    database = replica.server();
    link.leadTo("127.0.0.1", portOf(database));
    link.acceptConnections();
    Patience.until("the pool has new connections", () -> service().reachesDatabase());
  }

  /** Places an order for each customer, waits until the broker has them, and returns their ids. */
  List<String> order(String... customers) {
    Replica web = sender == null ? service() : sender;
    List<String> ids = new ArrayList<>();
    for (String customer : customers) {
      String id = "order-" + ++ordersPlaced;
      assertEquals(200, web.request("POST", "/customers/" + customer + "/orders?product=" + id));
      expectedInvoices.put(id, 1);
      ids.add(id);
    }
    awaitEmptyOutbox();
    return ids;
  }

  /** Records that these orders must have no invoice. */
  void expectNoInvoice(List<String> ids) {
    ids.forEach(expectedInvoices::remove);
  }

  void awaitEmptyOutbox() {
    awaitRows(outboxAddress(), "select message_id from bowline_outbox", List.of());
  }

  /** Waits until the ledger is right, and the group has acknowledged all that was sent. */
  void awaitBilled() {
    List<String> expected =
        expectedInvoices.entrySet().stream().map(String::valueOf).sorted().toList();
    String sales = "select concat(name, '=', sold) from product where sold > 0";
    awaitEmptyOutbox();
    awaitRows(database.address(), sales, expected);
    awaitEmptyBacklog();
    awaitRows(database.address(), sales, expected);
  }

  /**
   * Waits until the gap store on PostgreSQL has the last effect, which is acknowledged only then.
   * RabbitMQ's backlog leaves out the messages that a member holds.
   */
  void awaitSavedProgress() {
    awaitRows(
        database.address(),
        "select message_id from bowline_inbox where done_at > (select extract(epoch from"
            + " max(saved_at)) * 1000 from bowline_gap_chain)",
        List.of());
  }

  void awaitEmptyBacklog() {
    awaitEmptyBacklog(broker);
  }

  static void awaitEmptyBacklog(BrokerServer broker) {
    try (Bowline bowline = Patience.connect(broker.address())) {
      Patience.until(
          "all is acknowledged",
          () -> bowline.admin().backlog("orders", "billing").messages() == 0);
    }
  }

  /** Waits until a query has these rows, in any order. */
  static void awaitRows(String address, String query, List<String> sortedRows) {
    try (var connection = new SingleConnectionDataSource(address, true)) {
      Supplier<List<String>> rows =
          () ->
              new JdbcTemplate(connection)
                  .queryForList(query, String.class).stream()
                      .map(String::valueOf)
                      .sorted()
                      .toList();
      Patience.until(query + " has " + sortedRows, () -> sortedRows.equals(rows.get()), rows);
    }
  }

  /** Waits for a page about the group. */
  void awaitPage(String alert) {
    prometheus.await(
        "ALERTS{alertstate='firing', severity='page', group='billing', alertname='" + alert + "'}");
  }

  /** Waits until the ledger is right, no gap is open, and no page is even pending. */
  void awaitRecovery() {
    awaitBilled();
    prometheus.await("sum(bowline_consumer_gaps_open_numbers) == 0");
    Patience.until(
        "the pages end", () -> prometheus.alerts(PAGES).isEmpty(), () -> prometheus.alerts(PAGES));
    assertEquals(Set.of(), prometheus.alerts("ALERTS{alertname='BowlineDeadLetters'}"));
  }

  /** Ends the instances and the servers. */
  void close() throws Exception {
    while (!resources.isEmpty()) {
      resources.pop().close();
    }
  }
}
