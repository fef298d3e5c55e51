// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.uneven;

import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.measure.BenchmarkRoundRunner;
import io.bowline.benchmarks.measure.MeasurementResult;
import io.bowline.benchmarks.measure.MedianCalculator;
import io.bowline.benchmarks.measure.PreciseWaiter;
import io.bowline.benchmarks.measure.ResourceUsageMeter;
import io.bowline.benchmarks.uneven.BenchmarkTraffic.KeyKind;
import io.bowline.benchmarks.uneven.UnevenLoadFixture.TopicWithGroup;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.retry.Retry;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKeys;
import io.bowline.testkit.Patience;
import java.io.PrintStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import javax.sql.DataSource;

/**
 * Measures consumers with a retry store on PostgreSQL: the store's cost while no message fails, and
 * what happens while a failing key waits.
 */
final class RetryStoreBenchmarkRunner {
  private static final String HEALTHY_SCENARIO = "healthy traffic";
  private static final String WAITING_KEY_SCENARIO = "a waiting key";
  private static final String WITHOUT_STORE_LABEL = "without the store";
  private static final String WITH_STORE_LABEL = "with the store";

  /**
   * How many messages of the failing key wait, for each second of a measurement: 200,000 with
   * measurements of 4 s.
   */
  private static final int WAITING_MESSAGES_PER_SECOND = 50_000;

  private static final Duration RETRY_BACKOFF = Duration.ofHours(1);

  private final BenchmarkOptions options;
  private final PrintStream out;
  private final UnevenLoadFixture fixture;
  private final LongAdder borrowedConnectionCount = new LongAdder();
  private final RetryStore store;

  RetryStoreBenchmarkRunner(
      BenchmarkOptions options, PrintStream out, UnevenLoadFixture fixture, DataSource pool) {
    this.options = options;
    this.out = out;
    this.fixture = fixture;
    InvocationHandler counting =
        (proxy, method, arguments) -> {
          borrowedConnectionCount.add(method.getName().equals("getConnection") ? 1 : 0);
          return method.invoke(pool, arguments);
        };
    Class<?>[] types = {DataSource.class};
    this.store =
        JdbcRetryStore.in(
            (DataSource) Proxy.newProxyInstance(getClass().getClassLoader(), types, counting));
  }

  /**
   * @param perSecond about how many messages the broker delivers in a second
   */
  void run(int bodyBytes, int perSecond) throws Exception {
    if (options.isSelected(HEALTHY_SCENARIO, WITH_STORE_LABEL)) {
      measureHealthyTraffic(
          BenchmarkTraffic.evenlySpread(messagesPerMeasurement(perSecond), bodyBytes, false));
    }
    if (options.isSelected(WAITING_KEY_SCENARIO, WITH_STORE_LABEL)) {
      measureWaitingKey(
          BenchmarkTraffic.failingLane(
              messagesPerMeasurement(WAITING_MESSAGES_PER_SECOND), bodyBytes));
    }
  }

  private int messagesPerMeasurement(int perSecond) {
    return (int) Math.max(100, perSecond * options.measurementDuration().toMillis() / 1_000);
  }

  private ConsumerBuilder consumerBuilder(TopicWithGroup source, boolean usesRetryStore) {
    ConsumerBuilder builder =
        fixture
            .bowline()
            .consumer(source.topic(), source.group())
            .concurrency(UnevenLoadFixture.HANDLERS)
            .retry(Retry.forever().backoff(RETRY_BACKOFF, RETRY_BACKOFF));
    return usesRetryStore ? builder.retryStore(store, Duration.ofSeconds(5)) : builder;
  }

  private record HealthyTrafficResult(MeasurementResult throughput, long storeCalls) {}

  private void measureHealthyTraffic(BenchmarkTraffic traffic) throws Exception {
    Map<String, List<HealthyTrafficResult>> results =
        BenchmarkRoundRunner.measureAll(
            options,
            List.of(WITHOUT_STORE_LABEL, WITH_STORE_LABEL),
            name -> name,
            (name, round) -> {
              HealthyTrafficResult result =
                  measureHealthyTrafficOnce(traffic, name.equals(WITH_STORE_LABEL));
              result.throughput.printProgress(options, round, name);
              return result;
            });
    out.printf(
        "%n## %,d healthy messages of %,d bytes, empty handler: %s%n%n| who | handled/s | ratio"
            + " (least to most) | CPU us | calls of the store |%n|---|--:|--:|--:|--:|%n",
        traffic.keys().size(), traffic.bodyBytes(), fixture.title());
    List<MeasurementResult> yardstick =
        toMeasurements(Objects.requireNonNull(results.get(WITHOUT_STORE_LABEL)));
    results.forEach(
        (name, own) ->
            out.printf(
                "| %s | %,.0f | %s | %.2f | %,.0f |%n",
                name,
                MedianCalculator.of(toMeasurements(own), MeasurementResult::messagesPerSecond),
                MedianCalculator.formatRateRatios(toMeasurements(own), yardstick),
                MedianCalculator.of(toMeasurements(own), MeasurementResult::cpuMicrosPerMessage),
                MedianCalculator.of(own, HealthyTrafficResult::storeCalls)));
  }

  private static List<MeasurementResult> toMeasurements(List<HealthyTrafficResult> results) {
    return results.stream().map(HealthyTrafficResult::throughput).toList();
  }

  private HealthyTrafficResult measureHealthyTrafficOnce(
      BenchmarkTraffic traffic, boolean usesRetryStore) throws Exception {
    TopicWithGroup source = fixture.prepareBacklog(traffic, false);
    LongAdder handled = new LongAdder();
    System.gc();
    borrowedConnectionCount.reset();
    ReliableConsumer consumer =
        consumerBuilder(source, usesRetryStore).start(message -> handled.increment());
    try {
      awaitOrFail("a first message", () -> handled.sum() > 0);
      ResourceUsageMeter meter = new ResourceUsageMeter();
      long before = handled.sum();
      awaitOrFail("all messages", () -> handled.sum() >= traffic.keys().size());
      MeasurementResult turn =
          new MeasurementResult(Math.max(1, traffic.keys().size() - before), meter.read());
      return new HealthyTrafficResult(turn, borrowedConnectionCount.sum());
    } finally {
      consumer.close(Patience.limit());
    }
  }

  private void measureWaitingKey(BenchmarkTraffic traffic) throws Exception {
    TopicWithGroup source = fixture.prepareBacklog(traffic, true);
    long waiting =
        traffic.keys().stream().filter(key -> KeyKind.of(key) == KeyKind.FAILING).count();
    long others = traffic.keys().size() - waiting;
    StoredKeys keys = store.keys(source.topic(), source.group());
    FailingKeyHandler partner = new FailingKeyHandler();
    ReliableConsumer consumer =
        consumerBuilder(source, true).start(message -> partner.handle(message.body()));
    try {
      awaitOrFail("a first message", () -> partner.handledOfOtherKeys.sum() > 0);
      long start = System.nanoTime();
      awaitOrFail("the other keys", () -> partner.handledOfOtherKeys.sum() >= others);
      double storing = (System.nanoTime() - start) / 1e9;
      awaitOrFail("the commits", () -> sleepAndReadBacklog(source) == 0);
      long stored = keys.summary().messages();
      partner.dependencyDown.set(false);
      keys.retry(BenchmarkTraffic.FAILING_KEY);
      awaitOrFail("a first follower", () -> partner.handledOfFailingKey.sum() > 0);
      start = System.nanoTime();
      awaitOrFail("the followers", () -> partner.handledOfFailingKey.sum() >= stored);
      double draining = (System.nanoTime() - start) / 1e9;
      out.printf(
          "%n## One key waits with %,d messages of %,d bytes, heap %,d MiB: %s%n%n| who | stored |"
              + " stored/s | others of its lane handled meanwhile | drained/s | out of order"
              + " |%n|---|--:|--:|--:|--:|--:|%n| %s | %,d | %,.0f | %,d | %,.0f | %,d |%n",
          waiting,
          traffic.bodyBytes(),
          Runtime.getRuntime().maxMemory() >> 20,
          fixture.title(),
          WITH_STORE_LABEL,
          stored,
          stored / storing,
          partner.handledOfOtherKeys.sum(),
          stored / draining,
          partner.outOfOrder.sum());
    } finally {
      consumer.close(Patience.limit());
    }
  }

  private long sleepAndReadBacklog(TopicWithGroup source) {
    PreciseWaiter.sleepUntil(System.nanoTime() + Duration.ofMillis(100).toNanos());
    return fixture.bowline().admin().backlog(source.topic(), source.group()).messages();
  }

  /** A handler that fails for one key while a simulated dependency is down. */
  private static final class FailingKeyHandler {
    final AtomicBoolean dependencyDown = new AtomicBoolean(true);
    final LongAdder handledOfOtherKeys = new LongAdder();
    final LongAdder handledOfFailingKey = new LongAdder();
    final LongAdder outOfOrder = new LongAdder();
    private final AtomicInteger lastMessageNumber = new AtomicInteger(-1);

    void handle(byte[] body) {
      if (KeyKind.of(body) != KeyKind.FAILING) {
        handledOfOtherKeys.increment();
      } else if (dependencyDown.get()) {
        throw new IllegalStateException("The partner of this key is down");
      } else {
        int number = BenchmarkTraffic.readMessageNumber(body);
        outOfOrder.add(lastMessageNumber.getAndSet(number) < number ? 0 : 1);
        handledOfFailingKey.increment();
      }
    }
  }

  private static void awaitOrFail(String description, BooleanSupplier reached) {
    if (!PreciseWaiter.awaitCondition(
        reached, Duration.ofMillis(1), Patience.limit().multipliedBy(3))) {
      throw new IllegalStateException("Waited in vain for " + description);
    }
  }
}
