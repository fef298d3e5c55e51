// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.uneven;

import io.bowline.benchmarks.measure.Medians;
import io.bowline.benchmarks.measure.Meter;
import io.bowline.benchmarks.measure.Options;
import io.bowline.benchmarks.measure.Rounds;
import io.bowline.benchmarks.measure.Turn;
import io.bowline.benchmarks.measure.Waits;
import io.bowline.benchmarks.uneven.Traffic.Kind;
import io.bowline.benchmarks.uneven.UnevenFixture.Source;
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

/** Consumers with a retry store on PostgreSQL: what healthy traffic pays, and a key that waits. */
final class RetryStoreReading {
  private static final String HEALTHY = "healthy traffic";
  private static final String WAITING = "a waiting key";
  private static final String WITHOUT = "without the store";
  private static final String WITH = "with the store";

  /** With turns of 4 s the key has 200,000 followers. */
  private static final int FOLLOWERS_PER_SECOND = 50_000;

  private static final Duration HOUR = Duration.ofHours(1);

  private final Options options;
  private final PrintStream out;
  private final UnevenFixture fixture;
  private final LongAdder connections = new LongAdder();
  private final RetryStore store;

  RetryStoreReading(Options options, PrintStream out, UnevenFixture fixture, DataSource pool) {
    this.options = options;
    this.out = out;
    this.fixture = fixture;
    InvocationHandler counting =
        (proxy, method, arguments) -> {
          connections.add(method.getName().equals("getConnection") ? 1 : 0);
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
  void run(int size, int perSecond) throws Exception {
    if (options.wants(HEALTHY, WITH)) {
      healthy(Traffic.even(scaled(perSecond), size, false));
    }
    if (options.wants(WAITING, WITH)) {
      waitingKey(Traffic.failingLane(scaled(FOLLOWERS_PER_SECOND), size));
    }
  }

  private int scaled(int perSecond) {
    return (int) Math.max(100, perSecond * options.time().toMillis() / 1_000);
  }

  private ConsumerBuilder consumer(Source source, boolean storing) {
    ConsumerBuilder builder =
        fixture
            .bowline()
            .consumer(source.topic(), source.group())
            .concurrency(UnevenFixture.HANDLERS)
            .retry(Retry.forever().backoff(HOUR, HOUR));
    return storing ? builder.retryStore(store, Duration.ofSeconds(5)) : builder;
  }

  private record Healthy(Turn turn, long storeCalls) {}

  private void healthy(Traffic traffic) throws Exception {
    Map<String, List<Healthy>> results =
        Rounds.of(
            options,
            List.of(WITHOUT, WITH),
            name -> name,
            (name, round) -> {
              Healthy result = healthyTurn(traffic, name.equals(WITH));
              result.turn.report(options, round, name);
              return result;
            });
    out.printf(
        "%n## %,d healthy messages of %,d bytes, empty handler: %s%n%n| who | handled/s | ratio"
            + " (least to most) | CPU us | calls of the store |%n|---|--:|--:|--:|--:|%n",
        traffic.keys().size(), traffic.size(), fixture.title());
    List<Turn> yardstick = turns(Objects.requireNonNull(results.get(WITHOUT)));
    results.forEach(
        (name, own) ->
            out.printf(
                "| %s | %,.0f | %s | %.2f | %,.0f |%n",
                name,
                Medians.of(turns(own), Turn::perSecond),
                Medians.ratio(turns(own), yardstick),
                Medians.of(turns(own), Turn::cpu),
                Medians.of(own, Healthy::storeCalls)));
  }

  private static List<Turn> turns(List<Healthy> results) {
    return results.stream().map(Healthy::turn).toList();
  }

  private Healthy healthyTurn(Traffic traffic, boolean storing) throws Exception {
    Source source = fixture.source(traffic, false);
    LongAdder handled = new LongAdder();
    System.gc();
    connections.reset();
    ReliableConsumer consumer = consumer(source, storing).start(message -> handled.increment());
    try {
      await("a first message", () -> handled.sum() > 0);
      Meter meter = new Meter();
      long before = handled.sum();
      await("all messages", () -> handled.sum() >= traffic.keys().size());
      Turn turn = new Turn(Math.max(1, traffic.keys().size() - before), meter.read());
      return new Healthy(turn, connections.sum());
    } finally {
      consumer.close(Patience.limit());
    }
  }

  private void waitingKey(Traffic traffic) throws Exception {
    Source source = fixture.source(traffic, true);
    long waiting = traffic.keys().stream().filter(key -> Kind.of(key) == Kind.FAILING).count();
    long others = traffic.keys().size() - waiting;
    StoredKeys keys = store.keys(source.topic(), source.group());
    Partner partner = new Partner();
    ReliableConsumer consumer =
        consumer(source, true).start(message -> partner.handle(message.body()));
    try {
      await("a first message", () -> partner.others.sum() > 0);
      long start = System.nanoTime();
      await("the other keys", () -> partner.others.sum() >= others);
      double storing = (System.nanoTime() - start) / 1e9;
      await("the commits", () -> backlog(source) == 0);
      long stored = keys.summary().messages();
      partner.down.set(false);
      keys.retry(Traffic.FAILING);
      await("a first follower", () -> partner.followers.sum() > 0);
      start = System.nanoTime();
      await("the followers", () -> partner.followers.sum() >= stored);
      double draining = (System.nanoTime() - start) / 1e9;
      out.printf(
          "%n## One key waits with %,d messages of %,d bytes, heap %,d MiB: %s%n%n| who | stored |"
              + " stored/s | others of its lane handled meanwhile | drained/s | out of order"
              + " |%n|---|--:|--:|--:|--:|--:|%n| %s | %,d | %,.0f | %,d | %,.0f | %,d |%n",
          waiting,
          traffic.size(),
          Runtime.getRuntime().maxMemory() >> 20,
          fixture.title(),
          WITH,
          stored,
          stored / storing,
          partner.others.sum(),
          stored / draining,
          partner.outOfOrder.sum());
    } finally {
      consumer.close(Patience.limit());
    }
  }

  private long backlog(Source source) {
    Waits.until(System.nanoTime() + Duration.ofMillis(100).toNanos());
    return fixture.bowline().admin().backlog(source.topic(), source.group()).messages();
  }

  /** A handler that fails for one key while its partner is down. */
  private static final class Partner {
    final AtomicBoolean down = new AtomicBoolean(true);
    final LongAdder others = new LongAdder();
    final LongAdder followers = new LongAdder();
    final LongAdder outOfOrder = new LongAdder();
    private final AtomicInteger last = new AtomicInteger(-1);

    void handle(byte[] body) {
      if (Kind.of(body) != Kind.FAILING) {
        others.increment();
      } else if (down.get()) {
        throw new IllegalStateException("The partner of this key is down");
      } else {
        int number = Traffic.number(body);
        outOfOrder.add(last.getAndSet(number) < number ? 0 : 1);
        followers.increment();
      }
    }
  }

  private static void await(String what, BooleanSupplier reached) {
    if (!Waits.holds(reached, Duration.ofMillis(1), Patience.limit().multipliedBy(3))) {
      throw new IllegalStateException("Waited in vain for " + what);
    }
  }
}
