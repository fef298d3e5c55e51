// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.benchmarks.measure.IsolatedModuleLoader;
import io.bowline.benchmarks.measure.PreciseWaiter;
import io.bowline.benchmarks.measure.ResourceUsageMeter;
import io.bowline.testkit.Patience;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;

/**
 * The main class of a service's own JVM. For each line of standard input it gives the service the
 * orders of one turn, and prints a {@link ShopTurn}. It ends with its input.
 */
final class ShopProcess {
  private static final int CALLER_THREADS = 5;

  /** The size of a backlog, for each second of a turn. */
  private static final int BACKLOG_PER_SECOND = 1_000;

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(2);

  /** How the orders of a turn reach the service. */
  enum Workload {
    /** Callers place one order after another. */
    ORDERS,
    /** All orders are sent to the topic at once, without the outbox. */
    BACKLOG
  }

  private final ExecutorService callers = Executors.newFixedThreadPool(CALLER_THREADS);
  private final AutoCloseable shop;
  private final Method placeMethod;
  private final Method sendMethod;
  private final Method billedMethod;

  private ShopProcess(String kind, List<String> properties) throws Exception {
    Class<?> type = new IsolatedModuleLoader("spring").load("io.bowline.benchmarks.shop.Shop");
    Thread.currentThread().setContextClassLoader(type.getClassLoader());
    shop =
        (AutoCloseable) type.getConstructor(String.class, List.class).newInstance(kind, properties);
    placeMethod = type.getMethod("place");
    sendMethod = type.getMethod("send", int.class);
    billedMethod = type.getMethod("billed");
  }

  /**
   * Takes the workload, the length of a turn, whether to print the costs of threads, the kind of
   * service, and its properties.
   */
  public static void main(String[] arguments) throws Exception {
    Workload workload = Workload.valueOf(arguments[0]);
    Duration time = Duration.parse(arguments[1]);
    boolean printsThreadCosts = Boolean.parseBoolean(arguments[2]);
    // The service's threads would keep this JVM alive, and its parent waiting.
    Thread.currentThread()
        .setUncaughtExceptionHandler((_, failure) -> {
          failure.printStackTrace(System.err);
          System.exit(1);
        });
    ShopProcess process = new ShopProcess(arguments[3], Stream.of(arguments).skip(4).toList());
    BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    while (requests.readLine() != null) {
      System.out.println(process.measureTurn(workload, time, printsThreadCosts).toLine());
    }
    process.shop.close();
    System.exit(0);
  }

  private ShopTurn measureTurn(Workload workload, Duration time, boolean printsThreadCosts)
      throws Exception {
    long billed = billedCount();
    long kafkaRequests = KafkaRequestCounter.count();
    ResourceUsageMeter meter = new ResourceUsageMeter();
    long orders = workload == Workload.ORDERS ? placeOrdersFor(time) : sendBacklog(time);
    awaitBilled(billed + orders);
    ResourceUsageMeter.Usage usage = meter.read();
    if (printsThreadCosts) {
      System.err.print(usage.costs().describeCostliestThreads(orders));
    }
    return new ShopTurn(
        orders,
        usage.elapsedNanos(),
        usage.cpuNanos(),
        usage.compilerNanos(),
        usage.allocatedBytes(),
        KafkaRequestCounter.count() - kafkaRequests);
  }

  private long placeOrdersFor(Duration time) throws Exception {
    long end = System.nanoTime() + time.toNanos();
    Callable<Long> caller =
        () -> {
          long placed = 0;
          do {
            placeMethod.invoke(shop);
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

  private long sendBacklog(Duration time) throws Exception {
    int orders = (int) Math.max(100, time.toMillis() * BACKLOG_PER_SECOND / 1_000);
    sendMethod.invoke(shop, orders);
    return orders;
  }

  private long billedCount() {
    try {
      return (Long) billedMethod.invoke(shop);
    } catch (ReflectiveOperationException failure) {
      throw new IllegalStateException("The service cannot be asked for its invoices", failure);
    }
  }

  private void awaitBilled(long orders) {
    if (!PreciseWaiter.awaitCondition(
        () -> billedCount() >= orders, CHECK_INTERVAL, Patience.limit())) {
      throw new IllegalStateException(
          "Of " + orders + " orders only " + billedCount() + " were billed");
    }
  }
}
