// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.spring;

import io.bowline.benchmarks.harness.Scenario;
import io.bowline.benchmarks.harness.ScenarioRunner;
import io.bowline.benchmarks.measure.Entry;
import io.bowline.benchmarks.measure.Meter;
import io.bowline.benchmarks.measure.ModuleApart;
import io.bowline.benchmarks.measure.Options;
import io.bowline.benchmarks.measure.Turn;
import io.bowline.benchmarks.servers.Database;
import io.bowline.benchmarks.servers.Kafka;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;

/**
 * Compares Spring Boot services under the same workload, one at a time. Each starts before its
 * first measurement and then keeps running, so that it is as warm as a service in production.
 */
public final class ShopScenario implements Scenario {
  private static final String HAND_WRITTEN_KIND = "hand-written";
  private static final String STARTER_KIND = "starter";
  private static final int CALLER_THREADS = 5;

  /** The size of a backlog, for each second of a measurement. */
  private static final int BACKLOG_PER_SECOND = 1_000;

  private static final Service HAND_WRITTEN =
      new Service(HAND_WRITTEN_KIND, HAND_WRITTEN_KIND, List.of());
  private static final Service STARTER_WITH_DEFAULTS =
      new Service("Bowline's starter", STARTER_KIND, List.of());
  private static final Service STARTER_SHARING_TRANSACTIONS =
      new Service(
          "Bowline's starter, 16 messages in a transaction",
          STARTER_KIND,
          List.of("bowline.listener.messages-per-transaction=16"));
  private static final List<Service> END_TO_END_SERVICES =
      List.of(
          HAND_WRITTEN,
          STARTER_WITH_DEFAULTS,
          new Service(
              "Bowline's starter, as recommended",
              STARTER_KIND,
              List.of("bowline.listener.gap-store=true")),
          new Service("gruelbox", "gruelbox", List.of()),
          new Service("Spring Modulith", "modulith", List.of()));

  private final String title;
  private final List<Service> services;
  private final Work work;
  private final ModuleApart module = new ModuleApart("spring");
  private final Database database = Database.startDurablePostgres(2);
  private final Kafka kafka = new Kafka();
  private final Map<Service, RunningShop> runningShops = new LinkedHashMap<>();

  /** The round trips to the database for each order, in the last measurement of each service. */
  private final Map<Service, Double> databaseRoundTripsPerOrder = new LinkedHashMap<>();

  private final Map<Service, Double> produceRequestsPerOrder = new LinkedHashMap<>();

  private record Service(String name, String kind, List<String> properties) {}

  /** Gives a service the orders of one measurement, and returns how many. */
  private interface Work {
    long submitOrders(RunningShop shop, Duration time) throws Exception;
  }

  private ShopScenario(String title, List<Service> services, Work work) throws IOException {
    this.title = title;
    this.services = services;
    this.work = work;
  }

  /** Measures the whole path of an order, and a backlog. */
  public static void run(Options options, PrintStream out) throws Exception {
    out.printf("%n## A Spring Boot service%n");
    ScenarioRunner runner = new ScenarioRunner(options, out, "orders/s");
    ExecutorService callers = Executors.newFixedThreadPool(CALLER_THREADS);
    try {
      runner.runScenario(
          () ->
              new ShopScenario(
                  "An order through a Spring Boot service, PostgreSQL 2 ms away",
                  END_TO_END_SERVICES,
                  (shop, time) -> placeOrdersFor(shop, time, callers)));
    } finally {
      callers.shutdown();
    }
    runner.runScenario(
        () ->
            new ShopScenario(
                "A backlog through a listener with an inbox, PostgreSQL 2 ms away",
                List.of(HAND_WRITTEN, STARTER_WITH_DEFAULTS, STARTER_SHARING_TRANSACTIONS),
                ShopScenario::sendBacklog));
  }

  private static long placeOrdersFor(RunningShop shop, Duration time, ExecutorService callers)
      throws Exception {
    long end = System.nanoTime() + time.toNanos();
    Callable<Long> caller =
        () -> {
          long placed = 0;
          do {
            shop.placeOrder();
            placed++;
          } while (System.nanoTime() - end < 0);
          return placed;
        };
    long orders = 0;
    for (Future<Long> one : callers.invokeAll(Collections.nCopies(CALLER_THREADS, caller))) {
      orders += one.get();
    }
    return orders;
  }

  private static long sendBacklog(RunningShop shop, Duration time) throws Exception {
    int orders = (int) Math.max(100, time.toMillis() * BACKLOG_PER_SECOND / 1_000);
    shop.send(orders);
    return orders;
  }

  @Override
  public String title() {
    return title;
  }

  @Override
  public List<Entry<Scenario.Turner>> contestants() {
    return services.stream()
        .map(
            service ->
                new Entry<Scenario.Turner>(
                    service.name, HAND_WRITTEN_KIND, time -> measureTurn(service, time)))
        .toList();
  }

  private Turn measureTurn(Service service, Duration time) throws Exception {
    RunningShop shop = runningShops.get(service);
    if (shop == null) {
      shop = new RunningShop(module, database, kafka, service.kind, service.properties);
      runningShops.put(service, shop);
    }
    long billed = shop.billedCount();
    long asked = shop.databaseRoundTrips();
    double requested = ProducerRequests.count();
    Meter meter = new Meter();
    long orders = work.submitOrders(shop, time);
    shop.awaitBilled(billed + orders);
    Turn turn = new Turn(orders, meter.read());
    databaseRoundTripsPerOrder.put(service, (shop.databaseRoundTrips() - asked) / (double) orders);
    produceRequestsPerOrder.put(service, (ProducerRequests.count() - requested) / orders);
    shop.requireInvoices(billed + orders);
    return turn;
  }

  @Override
  public String tableFootnote() {
    return listByService(
            "Round trips to the database for each order", "%.1f", databaseRoundTripsPerOrder)
        + listByService("Produce requests for each order", "%.2f", produceRequestsPerOrder);
  }

  private static String listByService(String label, String format, Map<Service, Double> figures) {
    return figures.entrySet().stream()
        .map(one -> format.formatted(one.getValue()) + " (" + one.getKey().name + ")")
        .collect(Collectors.joining(", ", "\n" + label + ": ", ".\n"));
  }

  @Override
  public void close() {
    try (module;
        database;
        kafka) {
      runningShops.values().forEach(RunningShop::close);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
