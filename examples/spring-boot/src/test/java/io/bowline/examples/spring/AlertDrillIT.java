// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static io.bowline.examples.spring.Operator.READ_HEALTH;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.examples.spring.Operator.Runbook;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalPostgres;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Causes incidents in the recommended service. A real Prometheus must raise the right alerts, and
 * the steps of the runbooks must show the true cause and repair it. The logs and the shortened
 * rules stay in {@code target/alert-drill}.
 *
 * <p>It runs on Kafka. With {@code -Dbowline.drill.broker=rabbitmq} or {@code rocketmq}, it runs
 * the three incidents in which the broker matters.
 */
@Tag("long")
final class AlertDrillIT {
  private static final Logger log = LoggerFactory.getLogger(AlertDrillIT.class);
  private static final String BROKER = System.getProperty("bowline.drill.broker", "kafka");
  private static final boolean ON_KAFKA = BROKER.equals("kafka");

  /** Only RocketMQ's configuration has a circuit breaker. */
  private static final String OUTAGE_ALERT =
      BROKER.equals("rocketmq") ? "BowlineCircuitOpen" : "BowlineMessagesWait";

  private static final String FIRING = "ALERTS{alertstate='firing'}";
  private static final String PAGES = "ALERTS{alertstate='firing', severity='page'}";
  private static final String LIST_OUTBOX = "bowline outbox list \"$STORE\" shop";
  private static final String RESUME = "bowline resume \"$STORE\" billing";
  private static final String DUMP_THREADS =
      "curl -sS --fail-with-body -u operator -H 'Accept: text/plain'"
          + " localhost:9081/actuator/threaddump";
  private static final Pattern CAUSE_ID = Pattern.compile("\\b[0-9a-f]{12}\\b");

  private final List<Replica> replicas = new ArrayList<>();

  @AfterEach
  void killReplicas() {
    replicas.forEach(Replica::close);
  }

  @Test
  void eachIncidentRaisesItsOwnAlertsAndItsRunbookRepairsIt(@TempDir Path data) throws Exception {
    Path logs = Files.createDirectories(Path.of("target", "alert-drill", BROKER));
    try (BrokerServer database = LocalPostgres.startNew();
        BrokerServer broker = WatchedShop.startBroker(BROKER);
        TaxService taxes = new TaxService();
        Prometheus prometheus = new Prometheus(logs, data)) {
      Drill drill = new Drill(logs, database, broker, taxes, prometheus);
      if (ON_KAFKA) {
        drill.runWithoutRelay();
        drill.refuseMessage();
        drill.loseDatabase();
      } else {
        drill.startTwoReplicas();
      }
      drill.sendPoison();
      drill.loseBroker();
      drill.loseDependency();
      if (ON_KAFKA) {
        drill.loseDependencyOnOneReplica();
        drill.failDependency();
        drill.hangHandler();
      }
    }
  }

  private final class Drill {
    private final Path logs;
    private final BrokerServer database;
    private final BrokerServer broker;
    private final TaxService taxes;
    private final Prometheus prometheus;
    private final Operator operator;

    /** Each order that was accepted, as its customer and its number. */
    private final List<String> ledger = new ArrayList<>();

    private long incidentBegun = System.nanoTime();
    private int replicasStarted;

    Drill(
        Path logs,
        BrokerServer database,
        BrokerServer broker,
        TaxService taxes,
        Prometheus prometheus) {
      this.logs = logs;
      this.database = database;
      this.broker = broker;
      this.taxes = taxes;
      this.prometheus = prometheus;
      operator = new Operator(broker.address(), database.address(), replicas);
      operator.createAccountOn(broker);
    }

    void startTwoReplicas() throws IOException {
      startReplica();
      Operator.createAccounts(database.address());
      startReplica();
      order("espresso");
      awaitRepair();
    }

    /** The first replica has no relay. */
    void runWithoutRelay() throws IOException {
      startReplica("--bowline.outbox.relay.enabled=false");
      Operator.createAccounts(database.address());
      prometheus.await("bowline_outbox_oldest_seconds == 0");
      assertEquals(Set.of(), prometheus.alerts("ALERTS"), "an idle outbox is quiet");
      order("espresso");
      awaitAlerts("BowlineOutboxWithoutRelay");
      assertPaged("BowlineOutboxWithoutRelay");
      Runbook runbook = operator.open("BowlineOutboxWithoutRelay");
      assertShows(runbook.run(LIST_OUTBOX, 0), "no relay is running");
      startReplica();
      awaitRepair("BowlineOutboxWithoutRelay");
      // The new relay may report the old message for longer than the shortened rule allows.
      Set<String> paged = pagesOfIncident();
      paged.remove("BowlineOutboxOld");
      assertEquals(Set.of("BowlineOutboxWithoutRelay"), paged);
    }

    void refuseMessage() throws Exception {
      beginIncident();
      limitMessageSize(100);
      order("espresso");
      awaitAlerts("BowlineOutboxParked");
      prometheus.await("bowline_producer_sends_seconds_count{outcome='rejected'} > 0");
      Runbook runbook = operator.findCause("BowlineOutboxParked");
      assertShows(runbook.run(LIST_OUTBOX, 1), "anna", "large");
      runbook.require("--add-config max.message.bytes=");
      limitMessageSize(1_000_000);
      runbook.run("bowline outbox retry \"$STORE\" shop --all", 0);
      awaitRepair("BowlineOutboxParked");
      assertPaged();
    }

    void sendPoison() {
      beginIncident();
      order("tea");
      awaitAlerts("BowlineDeadLetters");
      prometheus.await("bowline_consumer_deadlettered_waiting_messages == 1");
      Runbook runbook = operator.findCause("BowlineDeadLetters");
      String cause = findCauseOfLetters(runbook, "There is no product tea");
      new JdbcTemplate(new DriverManagerDataSource(database.address()))
          .update("insert into product values ('tea', 0, 0)");
      replayLetters(runbook, cause);
      awaitRepair("BowlineDeadLetters");
      assertPaged();
    }

    /** An order from another service arrives meanwhile, so that a consumer needs its inbox. */
    void loseDatabase() {
      beginIncident();
      database.kill();
      try (Bowline bowline = Patience.connect(broker.address());
          ReliableProducer producer = bowline.producer("kiosk").open()) {
        producer
            .send(
                Message.to("orders")
                    .key("ben")
                    .header(Message.TYPE, "order.placed")
                    .text("{\"customer\":\"ben\",\"number\":1,\"product\":\"filter\"}"))
            .join();
        ledger.add("ben 1");
      }
      prometheus.await(
          "ALERTS{alertstate='firing', alertname='BowlineDatabaseUnreachable', outbox='shop'}");
      prometheus.await(
          "ALERTS{alertstate='firing', alertname='BowlineDatabaseUnreachable', group='billing'}");
      assertFalse(prometheus.alerts(FIRING).contains("BowlineLanesMove"));
      Runbook runbook = operator.findCause("BowlineDatabaseUnreachable");
      assertShows(runbook.run(LIST_OUTBOX, 3), "refused");
      database.start();
      awaitRepair("BowlineDatabaseUnreachable");
      assertPaged("BowlineDatabaseUnreachable");
    }

    /** No send is under way when the broker goes. */
    void loseBroker() {
      beginIncident();
      broker.kill();
      prometheus.await("bowline_connection_lost_total > bowline_connection_restored_total");
      order("espresso");
      awaitAlerts("BowlineConnectionLost", "BowlineOutboxOld");
      if (ON_KAFKA) {
        prometheus.await("ALERTS{alertname='BowlineConnectionLost', connection='publishing'}");
      }
      Runbook runbook = operator.findCause("BowlineConnectionLost");
      runbook.run("bowline audit \"$BROKER\" orders", 3);
      broker.start();
      if (BROKER.equals("rocketmq")) {
        // The other replica's relay may have sent the message that waited.
        runbook.require("the alert may last until the next successful send");
        Patience.until(
            "each replica has sent again",
            () -> {
              orderForManyCustomers();
              return !prometheus.alerts("ALERTS").contains("BowlineConnectionLost");
            });
      }
      awaitRepair("BowlineConnectionLost", "BowlineOutboxOld");
      assertPaged("BowlineConnectionLost", "BowlineOutboxOld");
    }

    /** The service has no retry settings, and each order is billed without a replay. */
    void loseDependency() throws IOException {
      beginIncident();
      taxes.stop();
      orderForManyCustomers();
      awaitAlerts(OUTAGE_ALERT);
      Runbook runbook = operator.findCause(OUTAGE_ALERT);
      assertShows(runbook.searchLogs("failed and is tried again in"), "Connection refused");
      runbook.require("the consumers continue by themselves");
      taxes.start();
      awaitRepair(OUTAGE_ALERT);
      assertPaged(OUTAGE_ALERT);
    }

    void loseDependencyOnOneReplica() throws IOException {
      try (TaxService ownTaxes = new TaxService()) {
        Replica cutOff = startReplica(ownTaxes);
        String instance = "instance='127.0.0.1:" + cutOff.managementPort() + "'";
        prometheus.await("bowline_consumer_lanes_total{change='assigned', " + instance + "} > 0");
        beginIncident();
        ownTaxes.stop();
        orderForManyCustomers();
        prometheus.await(
            "ALERTS{alertstate='firing', alertname='" + OUTAGE_ALERT + "', " + instance + "}");
        Runbook runbook = operator.findCause(OUTAGE_ALERT);
        Runbook triage = operator.open("Find the cause");
        assertEquals(
            List.of(cutOff),
            replicas.stream()
                .filter(one -> triage.runOn(one, READ_HEALTH).contains("DEGRADED"))
                .toList());
        runbook.require("stop that instance");
        cutOff.terminate();
        replicas.remove(cutOff);
      }
      awaitRepair(OUTAGE_ALERT);
      assertPaged(OUTAGE_ALERT);
    }

    /**
     * The operator pauses the group, since the repair may take longer than messages wait. A replica
     * is restarted meanwhile.
     */
    void failDependency() throws IOException {
      beginIncident();
      taxes.answerWith(503);
      orderForManyCustomers();
      awaitAlerts("BowlineMessagesWait");
      Runbook runbook = operator.findCause("BowlineMessagesWait");
      assertShows(runbook.searchLogs("failed and is tried again in"), "response code: 503");
      runbook.require("pause the group");
      Runbook handlersFail = operator.open("BowlineHandlersFail");
      handlersFail.run(
          "bowline pause \"$STORE\" billing --reason REASON", Map.of("REASON", "'taxes fail'"), 0);
      replicas.removeLast().terminate();
      prometheus.scrape(launchReplica(taxes));
      Runbook paused = operator.findCause("BowlineGroupPaused");
      Patience.until(
          "each replica is paused",
          () ->
              replicas.stream()
                  .allMatch(one ->
                      operator
                          .open("Find the cause")
                          .runOn(one, READ_HEALTH)
                          .contains("taxes fail")));
      prometheus.await("min(bowline_consumer_paused_seconds) > 0");
      assertShows(paused.run(RESUME + " --dry-run", 0), "taxes fail");
      taxes.answerWith(200);
      paused.require(RESUME + "`");
      handlersFail.run(RESUME, 0);
      awaitRepair("BowlineMessagesWait");
      assertPaged("BowlineMessagesWait");
    }

    /** The call stays without an answer after the repair, so only a restart ends it. */
    void hangHandler() throws IOException {
      beginIncident();
      taxes.setAnswering(false);
      order("espresso");
      prometheus.await("bowline_consumer_health{status='stuck'} > 0");
      awaitAlerts("BowlineConsumerStuck");
      Runbook runbook = operator.findCause("BowlineConsumerStuck");
      Replica stuck =
          replicas.stream()
              .filter(one -> runbook.runOn(one, READ_HEALTH).contains("has been at work for"))
              .findFirst()
              .orElseThrow();
      assertFalse(stuck.passes("liveness"));
      assertShows(runbook.runOn(stuck, DUMP_THREADS), "bowline-handler-", "lookUpTax");
      taxes.setAnswering(true);
      runbook.require("restart the instance");
      stuck.terminate();
      replicas.remove(stuck);
      startReplica();
      awaitRepair("BowlineConsumerStuck");
      assertPaged("BowlineConsumerStuck");
    }

    /** Returns the id of the cause, whose text the summary must show. */
    private String findCauseOfLetters(Runbook runbook, String text) {
      String summary =
          runbook.run("bowline dead-letters summary \"$BROKER\" orders.dead billing", 0);
      assertShows(summary, text);
      return CAUSE_ID.matcher(summary).results().findFirst().orElseThrow().group();
    }

    private void replayLetters(Runbook runbook, String cause) {
      runbook.run(
          "bowline dead-letters replay \"$BROKER\" orders.dead billing --cause CAUSE",
          Map.of("CAUSE", cause),
          0);
    }

    private void startReplica(String... settings) throws IOException {
      startReplica(taxes, settings);
    }

    private Replica startReplica(TaxService dependency, String... settings) throws IOException {
      Replica replica = launchReplica(dependency, settings);
      replica.awaitHealthy();
      prometheus.scrape(replica);
      return replica;
    }

    private Replica launchReplica(TaxService dependency, String... settings) throws IOException {
      List<String> all = new ArrayList<>(List.of(settings));
      all.addAll(dependency.replicaArguments());
      all.add("--spring.profiles.active=" + BROKER);
      all.add("--bowline.listener.stuck-after=50s"); // as much shorter as the times of the rules
      Path file = logs.resolve(replicasStarted++ + ".log");
      Replica replica =
          new Replica(file, database.address(), broker.address(), all.toArray(String[]::new));
      replicas.add(replica);
      replica.awaitReady();
      return replica;
    }

    /** So many customers that each replica gets some. */
    private void orderForManyCustomers() {
      JdbcTemplate owner = new JdbcTemplate(new DriverManagerDataSource(database.address()));
      for (int number = 0; number < 24; number++) {
        String customer = "guest" + number;
        owner.update("insert into customer values (?, '', 0) on conflict do nothing", customer);
        order(customer, "espresso");
      }
    }

    private void order(String product) {
      order("anna", product);
    }

    private void order(String customer, String product) {
      Replica web = replicas.getFirst();
      Patience.until("its pool has connections", web::reachesDatabase);
      assertEquals(
          200, web.request("POST", "/customers/" + customer + "/orders?product=" + product));
      long earlier = ledger.stream().filter(entry -> entry.startsWith(customer + " ")).count();
      ledger.add(customer + " " + (earlier + 1));
    }

    private void limitMessageSize(int bytes) throws Exception {
      var topic = new ConfigResource(ConfigResource.Type.TOPIC, "orders");
      var limit = new ConfigEntry("max.message.bytes", String.valueOf(bytes));
      String server = URI.create(broker.address()).getAuthority();
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", server))) {
        var change = new AlterConfigOp(limit, AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(topic, List.of(change))).all().get();
        Patience.until(
            "the broker has the new limit",
            () ->
                admin
                    .describeConfigs(List.of(topic))
                    .all()
                    .toCompletionStage()
                    .toCompletableFuture()
                    .join()
                    .values()
                    .stream()
                    .allMatch(config -> config.get(limit.name()).value().equals(limit.value())));
      }
    }

    private void beginIncident() {
      incidentBegun = System.nanoTime();
    }

    private void awaitAlerts(String... names) {
      Patience.until(
          "these fire: " + List.of(names),
          () -> prometheus.alerts(FIRING).containsAll(List.of(names)),
          () -> prometheus.alerts("ALERTS"));
    }

    /** Waits until each order is billed, these alerts have ended, and no page is even pending. */
    private void awaitRepair(String... names) {
      try (var connection = new SingleConnectionDataSource(database.address(), true)) {
        JdbcTemplate jdbc = new JdbcTemplate(connection);
        Supplier<List<String>> invoices =
            () ->
                jdbc
                    .query(
                        "select customer, order_number from invoice",
                        (row, _) -> row.getString(1) + " " + row.getInt(2))
                    .stream()
                    .sorted()
                    .toList();
        List<String> orders = ledger.stream().sorted().toList();
        Patience.until(
            "each is billed once: " + orders, () -> orders.equals(invoices.get()), invoices);
      }
      String open =
          "ALERTS{severity='page'} or ALERTS{alertname=~'" + String.join("|", names) + "'}";
      Patience.until(
          "the alerts end", () -> prometheus.alerts(open).isEmpty(), () -> prometheus.alerts(open));
      log.info("Fired: {}", prometheus.alerts(duringIncident(FIRING)));
    }

    private void assertPaged(String... names) {
      assertEquals(new TreeSet<>(List.of(names)), pagesOfIncident(), "see the logs in " + logs);
    }

    /** Prometheus records its alerts, so this includes a page that lasted only a moment. */
    private Set<String> pagesOfIncident() {
      return prometheus.alerts(duringIncident(PAGES));
    }

    private String duringIncident(String selector) {
      long millis = Duration.ofNanos(System.nanoTime() - incidentBegun).toMillis();
      return "max_over_time(" + selector + "[" + millis + "ms])";
    }
  }

  private static void assertShows(String output, String... texts) {
    for (String text : texts) {
      assertTrue(output.contains(text), () -> "\"" + text + "\" is not in: " + output);
    }
  }
}
