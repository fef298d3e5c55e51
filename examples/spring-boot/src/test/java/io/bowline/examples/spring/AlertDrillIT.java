// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.testkit.servers.LocalPostgres;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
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
 * Causes five incidents in the service, and checks which of the shipped alerts a real Prometheus
 * raises. The logs and the shortened rules stay in {@code target/alert-drill}.
 */
@Tag("long")
final class AlertDrillIT {
  private static final Logger log = LoggerFactory.getLogger(AlertDrillIT.class);
  private static final String FIRING = "ALERTS{alertstate='firing'}";
  private static final String PAGES = "ALERTS{alertstate='firing', severity='page'}";

  private final List<Replica> replicas = new ArrayList<>();

  @AfterEach
  void killReplicas() {
    replicas.forEach(Replica::close);
  }

  @Test
  void eachIncidentRaisesItsOwnAlertsUntilItIsRepaired(@TempDir Path data) throws Exception {
    Path logs = Files.createDirectories(Path.of("target", "alert-drill"));
    try (BrokerServer database = LocalPostgres.startNew();
        BrokerServer broker = LocalKafka.startNew();
        Prometheus prometheus = new Prometheus(logs, data)) {
      Drill drill = new Drill(logs, database, broker, prometheus);
      drill.runWithoutRelay();
      drill.parkKey();
      drill.causeDeadLetter();
      drill.loseDatabase();
      drill.loseBroker();
    }
  }

  private final class Drill {
    private final Path logs;
    private final BrokerServer database;
    private final BrokerServer broker;
    private final Prometheus prometheus;
    private long incidentBegun = System.nanoTime();
    private int ordered;

    Drill(Path logs, BrokerServer database, BrokerServer broker, Prometheus prometheus) {
      this.logs = logs;
      this.database = database;
      this.broker = broker;
      this.prometheus = prometheus;
    }

    /** The first replica has no relay. It takes all orders, also in the later incidents. */
    void runWithoutRelay() throws IOException {
      startReplica("--bowline.outbox.relay.enabled=false");
      prometheus.await("bowline_outbox_oldest_seconds == 0");
      assertEquals(Set.of(), prometheus.alerts("ALERTS"), "an idle outbox is quiet");
      order("espresso");
      awaitAlerts("BowlineOutboxWithoutRelay");
      assertPaged("BowlineOutboxWithoutRelay");
      startReplica();
      awaitRepair("BowlineOutboxWithoutRelay");
      // The new relay may report the old message for longer than the shortened rule allows.
      Set<String> paged = pagesOfIncident();
      paged.remove("BowlineOutboxOld");
      assertEquals(Set.of("BowlineOutboxWithoutRelay"), paged);
    }

    void parkKey() throws Exception {
      beginIncident();
      limitMessageSize(100);
      order("espresso");
      awaitAlerts("BowlineOutboxParked");
      prometheus.await("bowline_producer_sends_seconds_count{outcome='rejected'} > 0");
      limitMessageSize(1_000_000);
      JdbcOutbox outbox = JdbcOutbox.in(new DriverManagerDataSource(database.address()), "shop");
      assertTrue(outbox.unpark(outbox.parked(1).get(0).token()));
      awaitRepair("BowlineOutboxParked");
      assertPaged();
    }

    void causeDeadLetter() {
      beginIncident();
      order("tea");
      awaitAlerts("BowlineDeadLetters");
      prometheus.await("bowline_consumer_deadlettered_waiting_messages == 1");
      new JdbcTemplate(new DriverManagerDataSource(database.address()))
          .update("insert into product values ('tea', 0, 0)");
      try (Bowline bowline = Patience.connect(broker.address())) {
        assertTrue(bowline.replay("orders.dead", "billing").all().run(Patience.limit()).complete());
      }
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
        ordered++;
      }
      prometheus.await(
          "ALERTS{alertstate='firing', alertname='BowlineDatabaseUnreachable', outbox='shop'}");
      prometheus.await(
          "ALERTS{alertstate='firing', alertname='BowlineDatabaseUnreachable', group='billing'}");
      assertFalse(prometheus.alerts(FIRING).contains("BowlineLanesMove"));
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
      prometheus.await("ALERTS{alertname='BowlineConnectionLost', connection='publishing'}");
      broker.start();
      awaitRepair("BowlineConnectionLost", "BowlineOutboxOld");
      assertPaged("BowlineConnectionLost", "BowlineOutboxOld");
    }

    private void startReplica(String... settings) throws IOException {
      List<String> all = new ArrayList<>(List.of(settings));
      all.add("--management.endpoints.web.exposure.include=health,prometheus");
      Path file = logs.resolve(replicas.size() + ".log");
      Replica replica =
          new Replica(file, database.address(), broker.address(), all.toArray(String[]::new));
      replicas.add(replica);
      replica.awaitHealthy();
      prometheus.scrape(replica);
    }

    private void order(String product) {
      Replica web = replicas.get(0);
      Patience.until("its pool has connections", () -> web.passes("db"));
      assertEquals(200, web.request("POST", "/customers/anna/orders?product=" + product));
      ordered++;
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
        Patience.until(
            "each of " + ordered + " orders is billed once",
            () ->
                Objects.equals(
                    ordered, jdbc.queryForObject("select count(*) from invoice", Integer.class)));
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
}
