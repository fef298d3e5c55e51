// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.spring;

import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.servers.BenchmarkDatabase;
import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import io.bowline.benchmarks.spring.ShopProcess.Workload;
import io.bowline.benchmarks.spring.ShopServiceInstance.Variant;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;

/**
 * Compares Spring Boot services under the same workload. Each is started in a new JVM, warmed,
 * measured and ended before the next one starts. So no service warms the code of another, or polls
 * during its turns.
 */
public final class ShopScenario {
  /** Marks a service whose compilers were still busy when it was measured. */
  public static final String NOT_WARM = "NOT WARM";

  /**
   * A service that is still not warm after this many turns for each of {@code --warm-ups} is
   * measured as it is.
   */
  private static final int MAX_TURNS_PER_WARM_UP = 30;

  private static final Variant HAND_WRITTEN = new Variant("hand-written", "hand-written");
  private static final Variant STARTER = new Variant("Bowline's starter", "starter");

  private static final List<Variant> WHOLE_SERVICES =
      List.of(
          HAND_WRITTEN,
          STARTER,
          Variant.RECOMMENDED,
          new Variant("gruelbox", "gruelbox"),
          new Variant("Spring Modulith", "modulith"),
          new Variant("Bowline in plain Java", "plain-java"),
          new Variant("hand-written, JPA", "hand-written-jpa"),
          new Variant("Bowline's starter, JPA", "starter-jpa"),
          // This row shows how much the speed of the machine has changed during the run.
          new Variant("hand-written, again", "hand-written"));

  private static final List<Variant> LISTENERS =
      List.of(
          HAND_WRITTEN,
          STARTER,
          new Variant(
              "Bowline's starter, 16 messages in a transaction",
              "starter",
              "bowline.listener.messages-per-transaction=16"));

  private static final String READ_COMMITTED_POOL =
      "spring.datasource.hikari.transaction-isolation=TRANSACTION_READ_COMMITTED";
  private static final String POOL_WITHOUT_AUTO_COMMIT =
      "spring.datasource.hikari.auto-commit=false";

  private static final List<Variant> SERVICES_ON_MARIADB =
      List.of(
          HAND_WRITTEN,
          STARTER,
          new Variant(
              "Bowline's starter, tuned", "starter", READ_COMMITTED_POOL, POOL_WITHOUT_AUTO_COMMIT),
          new Variant(
              "hand-written, tuned", "hand-written", READ_COMMITTED_POOL, POOL_WITHOUT_AUTO_COMMIT),
          new Variant("hand-written, again", "hand-written"));

  private static final List<Comparison> ON_POSTGRESQL =
      List.of(
          new Comparison(
              "An order through a Spring Boot service, PostgreSQL 2 ms away",
              WHOLE_SERVICES,
              Workload.ORDERS),
          new Comparison(
              "A backlog through a listener with an inbox, PostgreSQL 2 ms away",
              LISTENERS,
              Workload.BACKLOG));

  private static final List<Comparison> ON_MARIADB =
      List.of(
          new Comparison(
              "MariaDB 2 ms away: an order through a Spring Boot service",
              SERVICES_ON_MARIADB,
              Workload.ORDERS));

  /** The services of one table. */
  private record Comparison(String title, List<Variant> services, Workload workload) {
    boolean isSelectedBy(BenchmarkOptions options) {
      return services.stream().anyMatch(service -> options.isSelected(title, service.name()));
    }
  }

  private final BenchmarkOptions options;
  private final PrintStream out;
  private final BenchmarkDatabase database;
  private final KafkaBenchmarkBroker kafka;

  private ShopScenario(
      BenchmarkOptions options,
      PrintStream out,
      BenchmarkDatabase database,
      KafkaBenchmarkBroker kafka) {
    this.options = options;
    this.out = out;
    this.database = database;
    this.kafka = kafka;
  }

  /** Measures the whole path of an order, and a backlog. */
  public static void run(BenchmarkOptions options, PrintStream out) throws Exception {
    out.printf("%n## A Spring Boot service%n");
    runOn(options, out, BenchmarkDatabase::startDurablePostgres, ON_POSTGRESQL);
    runOn(options, out, BenchmarkDatabase::startDurableMariaDb, ON_MARIADB);
  }

  private static void runOn(
      BenchmarkOptions options,
      PrintStream out,
      IntFunction<BenchmarkDatabase> startWithConnections,
      List<Comparison> comparisons)
      throws Exception {
    if (comparisons.stream().noneMatch(one -> one.isSelectedBy(options))) {
      return;
    }
    try (BenchmarkDatabase database = startWithConnections.apply(2);
        KafkaBenchmarkBroker kafka = new KafkaBenchmarkBroker()) {
      ShopScenario scenario = new ShopScenario(options, out, database, kafka);
      scenario.warmServers();
      for (Comparison one : comparisons) {
        scenario.compareServices(one.title, one.services, one.workload);
      }
    }
  }

  /** Warms the broker and the proxy, for which the first service would pay otherwise. */
  private void warmServers() throws Exception {
    try (ShopServiceInstance shop =
        new ShopServiceInstance(database, kafka, HAND_WRITTEN, Workload.ORDERS, options)) {
      for (int turn = 0; turn < options.warmUps(); turn++) {
        runTurn(shop, "warm-up", "the servers");
      }
    }
  }

  private void compareServices(String title, List<Variant> services, Workload workload)
      throws Exception {
    List<ShopResult> results = new ArrayList<>();
    for (Variant service : services) {
      if (options.isSelected(title, service.name())) {
        results.add(measureService(service, workload));
      }
    }
    if (!results.isEmpty()) {
      ShopResult.printTables(title, results, out);
    }
  }

  private ShopResult measureService(Variant service, Workload workload) throws Exception {
    try (ShopServiceInstance shop =
        new ShopServiceInstance(database, kafka, service, workload, options)) {
      ShopWarmUp warmUp = new ShopWarmUp();
      int maxTurns = Math.max(1, options.warmUps() * MAX_TURNS_PER_WARM_UP);
      for (int turn = 0; turn < maxTurns && !warmUp.isWarm(); turn++) {
        warmUp.add(runTurn(shop, "warm-up", service.name()));
      }
      long roundTrips = shop.databaseRoundTrips();
      long statements = shop.sqlStatements();
      List<ShopTurn> rounds = new ArrayList<>();
      for (int round = 1; round <= options.rounds(); round++) {
        rounds.add(runTurn(shop, "round " + round, service.name()));
      }
      return new ShopResult(
          service.name(),
          service.usesJpa(),
          warmUp,
          rounds,
          shop.databaseRoundTrips() - roundTrips,
          shop.sqlStatements() - statements);
    }
  }

  private static ShopTurn runTurn(ShopServiceInstance shop, String phase, String name)
      throws IOException {
    ShopTurn turn = shop.runTurn();
    System.err.printf(
        "  %-9s %-38s %,6.0f orders/s %,6.0f us %,8.0f B, compiler %3.0f %%%n",
        phase,
        name,
        turn.ordersPerSecond(),
        turn.cpuMicrosPerOrder(),
        turn.bytesPerOrder(),
        100.0 * turn.compilerNanos() / turn.elapsedNanos());
    return turn;
  }
}
