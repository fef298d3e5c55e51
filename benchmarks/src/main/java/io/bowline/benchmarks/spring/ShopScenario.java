// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.spring;

import io.bowline.benchmarks.harness.BenchmarkScenario;
import io.bowline.benchmarks.harness.ScenarioRunner;
import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.measure.IsolatedModuleLoader;
import io.bowline.benchmarks.measure.MeasurementResult;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.measure.ResourceUsageMeter;
import io.bowline.benchmarks.servers.BenchmarkDatabase;
import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import io.bowline.benchmarks.spring.ShopServiceInstance.Requests;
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
public final class ShopScenario implements BenchmarkScenario {
  private static final String HAND_WRITTEN_KIND = "hand-written";
  private static final String STARTER_KIND = "starter";
  private static final int CALLER_THREADS = 5;
  private static final String REQUESTS_HEADER =
      """

      | who | round trips to the database | SQL statements | requests to Kafka |
      |---|--:|--:|--:|
      """;

  /** The size of a backlog, for each second of a measurement. */
  private static final int BACKLOG_PER_SECOND = 1_000;

  private static final ServiceVariant HAND_WRITTEN =
      new ServiceVariant(HAND_WRITTEN_KIND, HAND_WRITTEN_KIND, List.of());
  private static final ServiceVariant STARTER_WITH_DEFAULTS =
      new ServiceVariant("Bowline's starter", STARTER_KIND, List.of());
  private static final ServiceVariant STARTER_SHARING_TRANSACTIONS =
      new ServiceVariant(
          "Bowline's starter, 16 messages in a transaction",
          STARTER_KIND,
          List.of("bowline.listener.messages-per-transaction=16"));
  private static final List<ServiceVariant> END_TO_END_SERVICES =
      List.of(
          HAND_WRITTEN,
          new ServiceVariant("hand-written, in order", "hand-written-in-order", List.of()),
          new ServiceVariant("Bowline in plain Java", "plain-java", List.of()),
          STARTER_WITH_DEFAULTS,
          new ServiceVariant(
              "Bowline's starter, as recommended",
              STARTER_KIND,
              List.of("bowline.listener.gap-store=true")),
          new ServiceVariant(
              "Bowline's starter, immediate appends",
              STARTER_KIND,
              List.of("bowline.outbox.immediate-appends=true")),
          new ServiceVariant("Bowline's starter, JPA", "starter-jpa", List.of()),
          new ServiceVariant("gruelbox", "gruelbox", List.of()),
          new ServiceVariant("Spring Modulith", "modulith", List.of()));

  private final String title;
  private final List<ServiceVariant> services;
  private final OrderSubmitter orderSubmitter;
  private final IsolatedModuleLoader module = new IsolatedModuleLoader("spring");
  private final BenchmarkDatabase database = BenchmarkDatabase.startDurablePostgres(2);
  private final KafkaBenchmarkBroker kafka = new KafkaBenchmarkBroker();
  private final Map<ServiceVariant, ShopServiceInstance> runningShops = new LinkedHashMap<>();

  /** The requests for each order, in the last measurement of each service. */
  private final Map<ServiceVariant, Requests> requestsPerOrder = new LinkedHashMap<>();

  private record ServiceVariant(String name, String kind, List<String> properties) {}

  /** Gives a service the orders of one measurement, and returns how many. */
  private interface OrderSubmitter {
    long submitOrders(ShopServiceInstance shop, Duration time) throws Exception;
  }

  private ShopScenario(String title, List<ServiceVariant> services, OrderSubmitter orderSubmitter)
      throws IOException {
    this.title = title;
    this.services = services;
    this.orderSubmitter = orderSubmitter;
  }

  /** Measures the whole path of an order, and a backlog. */
  public static void run(BenchmarkOptions options, PrintStream out) throws Exception {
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

  private static long placeOrdersFor(
      ShopServiceInstance shop, Duration time, ExecutorService callers) throws Exception {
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

  private static long sendBacklog(ShopServiceInstance shop, Duration time) throws Exception {
    int orders = (int) Math.max(100, time.toMillis() * BACKLOG_PER_SECOND / 1_000);
    shop.send(orders);
    return orders;
  }

  @Override
  public String title() {
    return title;
  }

  @Override
  public List<NamedContestant<BenchmarkScenario.Measurer>> contestants() {
    return services.stream()
        .map(
            service ->
                new NamedContestant<BenchmarkScenario.Measurer>(
                    service.name, HAND_WRITTEN_KIND, time -> measureOnce(service, time)))
        .toList();
  }

  private MeasurementResult measureOnce(ServiceVariant service, Duration time) throws Exception {
    ShopServiceInstance shop = runningShops.get(service);
    if (shop == null) {
      shop = new ShopServiceInstance(module, database, kafka, service.kind, service.properties);
      runningShops.put(service, shop);
    }
    long billed = shop.billedCount();
    Requests before = shop.countRequests();
    ResourceUsageMeter meter = new ResourceUsageMeter();
    long orders = orderSubmitter.submitOrders(shop, time);
    shop.awaitBilled(billed + orders);
    MeasurementResult turn = new MeasurementResult(orders, meter.read());
    requestsPerOrder.put(service, shop.countRequests().perOrderSince(before, orders));
    shop.requireInvoices(billed + orders);
    return turn;
  }

  @Override
  public String tableFootnote() {
    return requestsPerOrder.entrySet().stream()
        .map(one -> formatRequests(one.getKey(), one.getValue()))
        .collect(Collectors.joining("", REQUESTS_HEADER, ""));
  }

  private static String formatRequests(ServiceVariant service, Requests each) {
    return "| %s | %.1f | %.1f | %.2f |%n"
        .formatted(
            service.name, each.databaseRoundTrips(), each.sqlStatements(), each.kafkaRequests());
  }

  @Override
  public void close() {
    try (module;
        database;
        kafka) {
      runningShops.values().forEach(ShopServiceInstance::close);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
