// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.spring;

import static io.bowline.benchmarks.spring.ShopServiceInstance.INITIAL_DISTANCE;

import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.servers.BenchmarkDatabase;
import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import io.bowline.benchmarks.spring.ShopProcess.Workload;
import io.bowline.benchmarks.spring.ShopServiceInstance.Variant;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
  private static final Variant GRUELBOX = new Variant("gruelbox", "gruelbox");
  private static final Variant NAMASTACK = new Variant("Namastack", "namastack");
  private static final Variant LIMIT = new Variant("no outbox, no inbox", "unprotected");

  private static final List<Variant> WHOLE_SERVICES =
      List.of(
          HAND_WRITTEN,
          STARTER,
          GRUELBOX,
          NAMASTACK,
          new Variant("Spring Modulith", "modulith"),
          LIMIT,
          Variant.RECOMMENDED,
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
              Workload.ORDERS,
              new Table(
                  "An order through a Spring Boot service, PostgreSQL 2 ms away",
                  INITIAL_DISTANCE,
                  WHOLE_SERVICES),
              new Table(
                  "PostgreSQL 5 ms away: an order through a Spring Boot service",
                  Duration.ofMillis(5),
                  List.of(HAND_WRITTEN, STARTER, GRUELBOX, NAMASTACK, LIMIT))),
          new Comparison(
              Workload.BACKLOG,
              new Table(
                  "A backlog through a listener with an inbox, PostgreSQL 2 ms away",
                  INITIAL_DISTANCE,
                  LISTENERS)));

  private static final List<Comparison> ON_MARIADB =
      List.of(
          new Comparison(
              Workload.ORDERS,
              new Table(
                  "MariaDB 2 ms away: an order through a Spring Boot service",
                  INITIAL_DISTANCE,
                  SERVICES_ON_MARIADB)));

  /** The services that are compared at one distance from the database. */
  private record Table(String title, Duration distance, List<Variant> services) {
    boolean selects(Variant service, BenchmarkOptions options) {
      return services.contains(service) && options.isSelected(title, service.name());
    }

    boolean isAtInitialDistance() {
      return distance.equals(INITIAL_DISTANCE);
    }
  }

  /** Tables for all of which a service is started and warmed once, since that takes longest. */
  private record Comparison(Workload workload, List<Table> tables) {
    Comparison(Workload workload, Table... tables) {
      this(workload, List.of(tables));
    }

    List<Variant> selectServices(BenchmarkOptions options) {
      return tables.stream()
          .flatMap(table -> table.services.stream())
          .distinct()
          .filter(service -> !selectTables(service, options).isEmpty())
          .toList();
    }

    List<Table> selectTables(Variant service, BenchmarkOptions options) {
      return tables.stream().filter(table -> table.selects(service, options)).toList();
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
    if (comparisons.stream().allMatch(one -> one.selectServices(options).isEmpty())) {
      return;
    }
    try (BenchmarkDatabase database = startWithConnections.apply(2);
        KafkaBenchmarkBroker kafka = new KafkaBenchmarkBroker()) {
      ShopScenario scenario = new ShopScenario(options, out, database, kafka);
      scenario.warmServers();
      for (Comparison one : comparisons) {
        scenario.compareServices(one);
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

  private void compareServices(Comparison comparison) throws Exception {
    Map<Table, List<ShopResult>> results = new LinkedHashMap<>();
    for (Variant service : comparison.selectServices(options)) {
      try (ShopServiceInstance shop =
          new ShopServiceInstance(database, kafka, service, comparison.workload, options)) {
        ShopWarmUp warmUp = new ShopWarmUp();
        runUntilWarm(shop, service, warmUp);
        for (Table table : comparison.selectTables(service, options)) {
          if (!table.isAtInitialDistance()) {
            shop.setDistanceToDatabase(table.distance);
            runUntilWarm(shop, service, warmUp);
          }
          ShopResult result = measureService(shop, service, warmUp);
          results.computeIfAbsent(table, _ -> new ArrayList<>()).add(result);
          warmUp = warmUp.followedBy(result.rounds());
        }
      }
    }
    results.forEach((table, rows) ->
        ShopResult.printTables(table.title, rows, table.isAtInitialDistance(), out));
  }

  /** Runs at least one turn, and adds each to the warm-up. */
  private void runUntilWarm(ShopServiceInstance shop, Variant service, ShopWarmUp warmUp)
      throws IOException {
    int turnsLeft = options.warmUps() * MAX_TURNS_PER_WARM_UP;
    do {
      warmUp.add(runTurn(shop, "warm-up", service.name()));
      turnsLeft--;
    } while (turnsLeft > 0 && !warmUp.isWarm());
  }

  private ShopResult measureService(ShopServiceInstance shop, Variant service, ShopWarmUp warmUp)
      throws IOException {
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
