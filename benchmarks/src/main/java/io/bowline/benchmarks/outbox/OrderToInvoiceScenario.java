// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.harness.BenchmarkScenario;
import io.bowline.benchmarks.measure.MeasurementResult;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.measure.ResourceUsageMeter;
import io.bowline.testkit.Patience;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The whole path of an order: its transaction, the outbox, Kafka, the inbox, and its invoice. */
final class OrderToInvoiceScenario implements BenchmarkScenario {
  private static final String HAND_WRITTEN_LABEL = "hand-written outbox and inbox";
  private static final Duration ADDED_ROUND_TRIP = Duration.ofMillis(2);
  private static final int CALLER_THREADS = 8;
  private static final int CUSTOMERS = 1_000;

  /** The number of orders for each second of a measurement. */
  private static final int ORDERS_PER_MEASURED_SECOND = 1_000;

  /**
   * How many orders are placed before the measurement, so that the relay and the consumer have
   * connected.
   */
  private static final int WARM_UP_ORDERS = 64;

  private final OutboxFixture fixture = new OutboxFixture();
  private final DelayedConnections callerConnections =
      new DelayedConnections(fixture, ADDED_ROUND_TRIP);
  private final DelayedConnections relayConnections =
      new DelayedConnections(fixture, ADDED_ROUND_TRIP);
  private final DelayedConnections consumerConnections =
      new DelayedConnections(fixture, ADDED_ROUND_TRIP);
  private final ExecutorService threads = Executors.newFixedThreadPool(CALLER_THREADS);

  /** The round trips of the relay for each order, in the last measurement of each contestant. */
  private final Map<String, Double> relayRoundTripsPerOrder = new LinkedHashMap<>();

  OrderToInvoiceScenario() throws IOException, SQLException {
    fixture.database.execute(
        "create table bench_order (id bigserial primary key, customer text);"
            + " create table bench_invoice (id bigserial primary key, customer text); "
            + HandWrittenOrderPipeline.CREATE_TABLES_SQL);
  }

  @Override
  public String title() {
    return "An order from its transaction to its invoice, PostgreSQL and Kafka 2 ms away";
  }

  @Override
  public List<NamedContestant<BenchmarkScenario.Measurer>> contestants() {
    return List.of(
        comparedToBaseline(HAND_WRITTEN_LABEL, HandWrittenOrderPipeline::new),
        comparedToBaseline(
            "Bowline, as recommended", setup -> new BowlineOrderPipeline(setup, false)),
        comparedToBaseline(
            "Bowline, with tracing too", setup -> new BowlineOrderPipeline(setup, true)));
  }

  private NamedContestant<BenchmarkScenario.Measurer> comparedToBaseline(
      String name, Function<OrderPipeline.Setup, OrderPipeline> opener) {
    return new NamedContestant<>(name, HAND_WRITTEN_LABEL, time -> measureOnce(name, opener, time));
  }

  private MeasurementResult measureOnce(
      String name, Function<OrderPipeline.Setup, OrderPipeline> opener, Duration time)
      throws Exception {
    int orders = (int) Math.max(100, time.toMillis() * ORDERS_PER_MEASURED_SECOND / 1_000);
    String topic = fixture.kafka.replaceTopic(OutboxFixture.LANES);
    fixture.database.execute("truncate bench_order, bench_invoice");
    fixture.database.vacuumAndCheckpoint();
    Semaphore billed = new Semaphore(0);
    OrderPipeline.InvoiceWriter billing =
        (connection, customer) -> {
          insertRow(connection, "bench_invoice", customer);
          billed.release();
        };
    MeasurementResult turn;
    try (OrderPipeline path =
        opener.apply(
            new OrderPipeline.Setup(topic, relayConnections, consumerConnections, billing))) {
      placeAndAwaitBilling(path, WARM_UP_ORDERS, billed);
      long before = relayConnections.databaseRoundTrips();
      ResourceUsageMeter meter = new ResourceUsageMeter();
      placeAndAwaitBilling(path, orders, billed);
      turn = new MeasurementResult(orders, meter.read());
      relayRoundTripsPerOrder.put(
          name, (relayConnections.databaseRoundTrips() - before) / (double) orders);
    }
    long invoices = fixture.database.queryNumber("select count(*) from bench_invoice");
    if (invoices != WARM_UP_ORDERS + orders) {
      throw new IllegalStateException(
          WARM_UP_ORDERS + orders + " orders have " + invoices + " invoices");
    }
    return turn;
  }

  /** Places orders as fast as the callers can, and waits until all are billed. */
  private void placeAndAwaitBilling(OrderPipeline path, int orders, Semaphore billed)
      throws Exception {
    AtomicInteger next = new AtomicInteger();
    Callable<Boolean> caller =
        () -> {
          for (int order = next.getAndIncrement(); order < orders; order = next.getAndIncrement()) {
            String customer = OutboxBenchmarkMessages.key(order, CUSTOMERS);
            try (Connection connection = callerConnections.pool.getConnection()) {
              connection.setAutoCommit(false);
              insertRow(connection, "bench_order", customer);
              path.appendOrderMessage(connection, customer);
              connection.commit();
            }
          }
          return true;
        };
    for (Future<Boolean> ended : threads.invokeAll(Collections.nCopies(CALLER_THREADS, caller))) {
      ended.get();
    }
    if (!billed.tryAcquire(orders, Patience.limit().toNanos(), TimeUnit.NANOSECONDS)) {
      throw new IllegalStateException(
          "Of " + orders + " orders only " + billed.availablePermits() + " were billed");
    }
  }

  private static void insertRow(Connection connection, String table, String customer)
      throws SQLException {
    try (PreparedStatement insert =
        connection.prepareStatement("insert into " + table + " (customer) values (?)")) {
      insert.setString(1, customer);
      insert.executeUpdate();
    }
  }

  @Override
  public String tableFootnote() {
    return relayRoundTripsPerOrder.entrySet().stream()
        .map(one -> "%.2f (%s)".formatted(one.getValue(), one.getKey()))
        .collect(
            Collectors.joining(
                ", ", "\nRound trips of the relay to the database for each order: ", ".\n"));
  }

  @Override
  public void close() {
    threads.shutdown();
    List.of(callerConnections, relayConnections, consumerConnections)
        .forEach(DelayedConnections::close);
    fixture.close();
  }
}
