// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.testkit.servers.LocalMariaDb;
import io.bowline.testkit.servers.LocalPostgres;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Two replicas of the service under concurrent requests, while one is replaced, and while the
 * database and the broker are away. Their logs stay in {@code target/replicas}.
 */
final class ReplicasIT {
  private static final Logger log = LoggerFactory.getLogger(ReplicasIT.class);
  private static final Pattern ENTRY = Pattern.compile("^\\d{4}-\\S+ +[A-Z]+ ");

  /** Boot shortens the names of loggers. */
  private static final Pattern OWN_WARNING =
      Pattern.compile("^\\S+ +(WARN|ERROR) .*?] (io?\\.b|\\.b\\.)\\S* +: ");

  private static final Duration IDLE = Duration.ofMinutes(1);
  private static final Duration OUTAGE = Duration.ofSeconds(10);

  private final List<Replica> started = new ArrayList<>();
  private final List<Replica> running = new ArrayList<>();
  private final List<String> logFaults = new ArrayList<>();
  private long phaseBegun = System.nanoTime();
  private int ordered;

  /**
   * What one replica may log for each minute of a phase, or part of a minute. In an outage, most of
   * it comes from the pool, from failed requests, and from the broker's client.
   *
   * @param entries of all libraries
   * @param lines of those entries, with their stack traces
   * @param warnings Bowline's own
   */
  private record Bound(String phase, int entries, int lines, int warnings) {
    static final Bound START = new Bound("start", 120, 350, 10);
    static final Bound IDLE = new Bound("idle minute", 10, 100, 3);
    static final Bound DATABASE_AWAY = new Bound("outage of the database", 400, 4_000, 20);
    static final Bound BROKER_AWAY = new Bound("outage of the broker", 2_500, 3_000, 20);
  }

  @AfterEach
  void killReplicas() {
    started.forEach(Replica::close);
  }

  @Test
  void everyOrderIsBilledOnceAndInOrderOnPostgresAndKafka() throws IOException {
    try (BrokerServer database = LocalPostgres.startNew();
        BrokerServer broker = LocalKafka.startNew()) {
      new Deployment("kafka", database, broker).run();
    }
  }

  @Test
  @Tag("long")
  void everyOrderIsBilledOnceAndInOrderOnMariaDbAndRabbit() throws IOException {
    try (BrokerServer database = LocalMariaDb.startNew();
        BrokerServer broker = LocalRabbit.startNewest()) {
      new Deployment("rabbitmq", database, broker).run();
    }
  }

  private final class Deployment {
    private final Path logs;
    private final BrokerServer database;
    private final BrokerServer broker;

    Deployment(String name, BrokerServer database, BrokerServer broker) throws IOException {
      this.logs = Files.createDirectories(Path.of("target", "replicas", name));
      this.database = database;
      this.broker = broker;
    }

    void run() throws IOException {
      startReplica();
      startReplica();
      running.forEach(Replica::awaitHealthy);
      assertAllSucceed(new Traffic(running));
      assertAllBilled();
      endPhase(Bound.START);

      assertAliveFor(IDLE);
      endPhase(Bound.IDLE);

      replaceOne();
      endPhase(Bound.START);

      loseDatabase();
      endPhase(Bound.DATABASE_AWAY);

      loseBroker();
      endPhase(Bound.BROKER_AWAY);

      assertNoDeadLetter();
      assertEquals(List.of(), logFaults, "see the logs in " + logs);
    }

    private void startReplica() throws IOException {
      Path file = logs.resolve(started.size() + ".log");
      Replica replica = new Replica(file, database.address(), broker.address());
      started.add(replica);
      running.add(replica);
    }

    /** Kubernetes sends no more requests to a pod that it stops; its listener still has work. */
    private void replaceOne() throws IOException {
      Replica old = running.removeFirst();
      Traffic traffic = new Traffic(List.copyOf(running));
      old.terminate();
      startReplica();
      assertAllSucceed(traffic);
      running.forEach(Replica::awaitHealthy);
      assertAllSucceed(new Traffic(running));
      assertAllBilled();
    }

    /** Only here may requests fail. */
    private void loseDatabase() {
      Traffic traffic = new Traffic(running);
      database.kill();
      var _ = traffic.awaitFailures();
      ordered += traffic.ordered();
      assertAliveFor(OUTAGE);
      running.forEach(one -> one.awaitLogged("Check the database"));
      database.start();
      for (Replica replica : running) {
        Patience.until("its pool has connections", () -> replica.reachesDatabase());
      }
      assertAllSucceed(new Traffic(running));
      assertAllBilled();
    }

    private void loseBroker() {
      Traffic traffic = new Traffic(running);
      broker.kill();
      assertAllSucceed(traffic);
      assertAllSucceed(new Traffic(running));
      assertAliveFor(OUTAGE);
      running.forEach(one -> one.awaitLogged("Lost the connection to"));
      broker.start();
      assertAllBilled();
    }

    private void assertAllSucceed(Traffic traffic) {
      assertEquals(List.of(), traffic.awaitFailures(), "see the logs in " + logs);
      ordered += traffic.ordered();
    }

    /** Kubernetes would neither restart a replica nor keep requests from it. */
    private void assertAliveFor(Duration time) {
      for (long second = 0; second < time.toSeconds(); second++) {
        assertFalse(
            Patience.holdsWithin(
                Duration.ofSeconds(1), () -> !running.stream().allMatch(Replica::runs)));
        assertTrue(
            running.stream().allMatch(one -> one.passes("liveness") && one.passes("readiness")));
      }
    }

    private void assertAllBilled() {
      try (var connection = new SingleConnectionDataSource(database.address(), true)) {
        JdbcTemplate jdbc = new JdbcTemplate(connection);
        int committed = number(jdbc, "select sum(orders) from customer");
        assertTrue(committed >= ordered, committed + " orders of " + ordered + " are stored");
        Patience.until(
            "all " + committed + " orders are billed",
            () -> number(jdbc, "select count(*) from invoice") >= committed,
            () -> number(jdbc, "select count(*) from invoice"));
        for (String name : jdbc.queryForList("select name from customer", String.class)) {
          int orders = number(jdbc, "select orders from customer where name = ?", name);
          assertEquals(
              IntStream.rangeClosed(1, orders).boxed().toList(),
              jdbc.queryForList(
                  "select order_number from invoice where customer = ? order by id",
                  Integer.class,
                  name));
        }
        assertEquals(committed, number(jdbc, "select sum(sold) from product"));
      }
    }

    /** An order that cannot be billed shows that dead letters would be counted. */
    private void assertNoDeadLetter() {
      String letters = TopicSpec.replayGroup("billing");
      try (Bowline bowline = Patience.connect(broker.address())) {
        Patience.until(
            "all is acknowledged",
            () -> bowline.admin().backlog("orders", "billing").messages() == 0);
        assertAllBilled();
        assertEquals(0, bowline.admin().backlog("orders.dead", letters).messages());
        assertEquals(200, running.getFirst().request("POST", "/customers/anna/orders?product=tea"));
        Patience.until(
            "it is a dead letter",
            () -> bowline.admin().backlog("orders.dead", letters).messages() == 1);
      }
    }

    private void endPhase(Bound bound) {
      long minutes = Duration.ofNanos(System.nanoTime() - phaseBegun).toMinutes() + 1;
      for (Replica replica : started) {
        List<String> lines = replica.takeLog();
        long entries = lines.stream().filter(ENTRY.asPredicate()).count();
        List<String> warnings = lines.stream().filter(OWN_WARNING.asPredicate()).toList();
        String seen =
            "%d entries, %d lines and %d warnings within %d min, against %s"
                .formatted(entries, lines.size(), warnings.size(), minutes, bound);
        log.info("Replica {}: {}", started.indexOf(replica), seen);
        if (entries > bound.entries * minutes
            || lines.size() > bound.lines * minutes
            || warnings.size() > bound.warnings * minutes) {
          logFaults.add(seen + ": " + warnings);
        }
      }
      phaseBegun = System.nanoTime();
    }
  }

  private static int number(JdbcTemplate jdbc, String query, Object... values) {
    return Objects.requireNonNull(jdbc.queryForObject(query, Integer.class, values));
  }
}
