// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static java.time.temporal.ChronoUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalPostgres;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Follows {@code upgrading.md} under traffic: two replicas of a service of the last release are
 * upgraded one by one, and taken back. The logs stay in {@code target/upgrade-drill}, where those
 * with the numbers 2 and 3 are of today's version.
 *
 * <p>With {@code -Dbowline.drill.broker=kafka}, it runs on that broker alone.
 */
@Tag("long")
final class UpgradeDrillIT {
  /** It is also how old a message must be before the group's own check judges it. */
  private static final Duration RECONCILE_EVERY = Duration.ofSeconds(3);

  private static final List<String> ALARMS =
      List.of(
          "ALERTS{alertstate='firing', severity='page'}",
          "bowline_consumer_gaps_total{change='found'}",
          "bowline_consumer_missing_messages",
          "bowline_consumer_deadlettered_total");

  /** A replica can end before its next scrape, and not every finding has a metric. */
  private static final Pattern LOGGED_LOSS =
      Pattern.compile("Missing numbers| lacks \\d|sender does not know|has lost commits");

  @TempDir private Path folder;

  static String[] brokers() {
    return System.getProperty("bowline.drill.broker", "kafka,rabbitmq,rocketmq").split(",", -1);
  }

  @ParameterizedTest
  @MethodSource("brokers")
  void theSpringExampleIsUpgradedAndTakenBack(String profile) throws IOException {
    drill(
        "example",
        profile,
        (project, database, _) -> new ReleasedExample(project, database, profile));
  }

  @ParameterizedTest
  @MethodSource("brokers")
  void theSampleOfTheReadmeIsUpgradedAndTakenBack(String profile) throws IOException {
    drill("readme", profile, ReleasedSample::new);
  }

  private interface ServiceFactory {
    ReleasedService create(Project project, String database, String broker);
  }

  private void drill(String story, String profile, ServiceFactory factory) throws IOException {
    List<String> lastRelease = Libraries.ofLastRelease();
    Path logs = Files.createDirectories(Path.of("target", "upgrade-drill", story + "-" + profile));
    Project project = new Project(folder);
    try (BrokerServer database = LocalPostgres.startNew();
        BrokerServer broker = WatchedShop.startBroker(profile);
        Prometheus prometheus = new Prometheus(logs, folder.resolve("metrics"))) {
      ReleasedService service = factory.create(project, database.address(), broker.address());
      try (Deployment shop = new Deployment(logs, service, database, broker, prometheus)) {
        service.install();
        String before = project.build(lastRelease);
        shop.addReplica(before);
        shop.addReplica(before);
        shop.assertBothWork();

        service.prepareUpgrade();
        String upgraded = project.build(Libraries.today());
        shop.replaceOldest(upgraded);
        Operator.createAccounts(database.address());
        shop.assertReconciled();
        for (String classPath : List.of(upgraded, before, before)) {
          shop.replaceOldest(classPath);
          shop.assertReconciled();
        }

        shop.assertEachOrderIsBilledOnceAndInOrder();
        shop.assertNoAlarm();
      }
    }
  }

  /** The replicas of a service, and the orders that they get. */
  private static final class Deployment implements AutoCloseable {
    private final List<Replica> started = new ArrayList<>();
    private final List<Replica> running = new ArrayList<>();
    private final SteadyOrders orders = new SteadyOrders();
    private final Path logs;
    private final ReleasedService service;
    private final BrokerServer broker;
    private final Prometheus prometheus;
    private final SingleConnectionDataSource connection;
    private final Operator operator;

    Deployment(
        Path logs,
        ReleasedService service,
        BrokerServer database,
        BrokerServer broker,
        Prometheus prometheus) {
      this.logs = logs;
      this.service = service;
      this.broker = broker;
      this.prometheus = prometheus;
      connection = new SingleConnectionDataSource(database.address(), true);
      operator = new Operator(broker.address(), database.address(), running);
    }

    void addReplica(String classPath) throws IOException {
      List<String> arguments = new ArrayList<>(service.arguments());
      arguments.add("--bowline.inbox.reconcile-every=" + RECONCILE_EVERY.toSeconds() + "s");
      Replica replica =
          new Replica(
              new Replica.Program(classPath, service.mainClass()),
              logs.resolve(started.size() + ".log"),
              service.databaseAddress(),
              broker.address(),
              arguments.toArray(String[]::new));
      started.add(replica);
      running.add(replica);
      replica.awaitHealthy();
      orders.include(replica);
      prometheus.scrape(replica);
    }

    /** Like Kubernetes, it stops a replica when its successor is ready. */
    void replaceOldest(String classPath) throws IOException {
      addReplica(classPath);
      Replica oldest = running.removeFirst();
      orders.exclude(oldest);
      oldest.terminate();
      assertBothWork();
    }

    /** Waits until each replica has relayed and billed within the last seconds. */
    void assertBothWork() {
      for (Replica replica : running) {
        String instance = "instance='127.0.0.1:" + replica.managementPort() + "'";
        prometheus.await(
            "increase(bowline_producer_sends_seconds_count{sender='relay', %s}[10s]) > 0"
                .formatted(instance));
        prometheus.await(
            "increase(bowline_consumer_acknowledged_total{%s}[10s]) > 0".formatted(instance));
      }
      assertEquals(List.of(), orders.failures(), "see the logs in " + logs);
    }

    /** The group's own check and the command find nothing missing among the messages until now. */
    void assertReconciled() {
      Instant now = Instant.now().truncatedTo(SECONDS);
      awaitBilled();
      String age = "bowline_consumer_reconciled_age_seconds";
      prometheus.await(
          "count(timestamp(%s) - %s > %d and bowline_consumer_missing_messages >= 0) == %d"
              .formatted(age, age, now.plus(RECONCILE_EVERY).getEpochSecond(), running.size()));
      assertNoAlarm();
      String report =
          operator
              .open("BowlineMessagesMissing")
              .run(
                  "bowline reconcile \"$BROKER\" \"$STORE\"",
                  Map.of("\"$STORE\"", "\"$STORE\" --until " + now),
                  0);
      assertTrue(Pattern.compile("applied +[1-9]").matcher(report).find(), report);
    }

    /** Waits for an invoice for each order that is committed by now. */
    private void awaitBilled() {
      var unbilled = new HashSet<>(query(service.ordersQuery()));
      Patience.until(
          "all orders are billed",
          () -> {
            query(service.invoicesQuery()).forEach(unbilled::remove);
            return unbilled.isEmpty();
          },
          () -> unbilled);
    }

    void assertEachOrderIsBilledOnceAndInOrder() {
      orders.close();
      awaitBilled();
      WatchedShop.awaitEmptyBacklog(broker);
      assertEquals(List.of(), orders.failures(), "see the logs in " + logs);
      assertIterableEquals(query(service.ordersQuery()), query(service.invoicesQuery()));
    }

    void assertNoAlarm() {
      ALARMS.forEach(series -> prometheus.assertNone("max_over_time(" + series + "[1h]) > 0"));
      for (Replica replica : started) {
        assertEquals(
            List.of(), replica.takeLog().stream().filter(LOGGED_LOSS.asPredicate()).toList());
      }
    }

    private List<String> query(String query) {
      return new JdbcTemplate(connection).query(query, (row, _) -> row.getString(1));
    }

    @Override
    public void close() {
      started.forEach(Replica::close);
      orders.close();
      connection.destroy();
    }
  }
}
