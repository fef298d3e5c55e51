// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.Bowline;
import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.measure.MedianCalculator;
import io.bowline.benchmarks.measure.PreciseWaiter;
import io.bowline.benchmarks.servers.LatencyProxy;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Measures what more members and changed limits achieve during a backlog. Handlers only wait, so
 * the number of busy ones hardly depends on the machine.
 */
public final class ScalingScenario {
  private static final int HANDLERS_PER_MEMBER = 5;
  private static final int KEYS = 10_007;
  private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(10);
  private static final int LONE_BACKLOG = 8_000;

  private final BenchmarkOptions options;
  private final PrintStream out;
  private final String broker;
  private final String address;
  private final AtomicInteger running = new AtomicInteger();
  private final AtomicInteger handled = new AtomicInteger();

  /** Starts the named broker, unless it runs. */
  public ScalingScenario(BenchmarkOptions options, PrintStream out, String broker) {
    this.options = options;
    this.out = out;
    this.broker = broker;
    this.address =
        switch (broker) {
          case "kafka" -> Servers.kafka().address();
          case "rabbitmq" -> Servers.rabbitmq().address();
          default -> Servers.rocketmq().address();
        };
  }

  /** Prints one table with the selected measurements. */
  public void run() throws IOException {
    out.printf("%n### Scaling on %s%n%n| measurement | result |%n|---|--:|%n", broker);
    boolean sharesLanes = broker.equals("rocketmq");
    if (options.isSelected("members", "default topic")) {
      measureMembers("default topic", address, TopicSpec.DEFAULT_LANES);
    }
    if (sharesLanes && options.isSelected("members", "256 lanes")) {
      measureMembers("256 lanes on 32 queues", address + "&queues=32", 256);
    }
    if (options.isSelected("limits", "changes")) {
      measureLimitChanges();
    }
    if (sharesLanes && options.isSelected("lone", "member")) {
      String topic = fillNewTopic(address, TopicSpec.DEFAULT_LANES, LONE_BACKLOG);
      try (LatencyProxy distant = new LatencyProxy(address, Duration.ofMillis(20))) {
        for (int callMillis : List.of(0, 50)) {
          measureLoneMember(address, "nearby", topic, callMillis);
          measureLoneMember(distant.address(), "20 ms away", topic, callMillis);
        }
      }
    }
  }

  /** Creates a topic with a backlog, and a group of the same name. */
  private static String fillNewTopic(String at, int lanes, long messages) {
    String topic = "scaling-" + UUID.randomUUID();
    try (Bowline bowline = Patience.connect(at)) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(lanes).groups(topic));
      ReliableProducer producer = bowline.producer("shop").maxBlock(Patience.limit()).open();
      for (int sent = 0; sent < messages; sent += 500) {
        IntStream.range(sent, sent + 500)
            .mapToObj(n -> producer.send(Message.to(topic).key("c" + n % KEYS).text("order")))
            .toList()
            .forEach(CompletableFuture::join);
      }
    }
    return topic;
  }

  private Handler handlerThatWaits(int millis) {
    return message -> {
      running.incrementAndGet();
      pass(Duration.ofMillis(millis));
      running.decrementAndGet();
      handled.incrementAndGet();
    };
  }

  private static void pass(Duration time) {
    PreciseWaiter.sleepUntil(System.nanoTime() + time.toNanos());
  }

  /** One member meets the backlog, and seven join it. */
  private void measureMembers(String title, String at, int lanes) {
    Duration warmUp = options.measurementDuration().multipliedBy(options.warmUps());
    Duration measured = options.measurementDuration().multipliedBy(options.rounds());
    String topic = fillNewTopic(at, lanes, 2_000 + 80 * warmUp.plus(measured).toSeconds());
    List<Bowline> members = Stream.generate(() -> Patience.connect(at)).limit(8).toList();
    try {
      handled.set(0);
      for (Bowline member : members) {
        member
            .consumer(topic, topic)
            .concurrency(HANDLERS_PER_MEMBER)
            .start(handlerThatWaits(1_000));
        Patience.until("the first member works", () -> handled.get() > 0);
      }
      pass(warmUp);
      long samples = Math.max(1, measured.dividedBy(SAMPLE_INTERVAL));
      double busy = 0;
      for (long sample = 0; sample < samples; sample++) {
        busy += running.get();
        pass(SAMPLE_INTERVAL);
      }
      out.printf(
          "| busy handlers of 8 members with 5 each, calls of 1 s, %s | %.1f |%n",
          title, busy / samples);
    } finally {
      members.stream()
          .map(
              member -> CompletableFuture.runAsync(member::close, task -> new Thread(task).start()))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  private void measureLimitChanges() {
    String topic = fillNewTopic(address, TopicSpec.DEFAULT_LANES, 1_000L * (1 + options.rounds()));
    try (Bowline bowline = Patience.connect(address)) {
      ReliableConsumer member =
          bowline
              .consumer(topic, topic)
              .concurrency(HANDLERS_PER_MEMBER)
              .start(handlerThatWaits(100));
      Patience.until("the member works", () -> running.get() == HANDLERS_PER_MEMBER);
      LongSummaryStatistics millis = new LongSummaryStatistics();
      for (int round = 0; round < options.rounds(); round++) {
        millis.accept(timeChange(() -> member.setConcurrency(32), calls -> calls == 32));
        millis.accept(timeChange(() -> member.setRateLimit(10), calls -> calls <= 2));
        millis.accept(timeChange(member::removeRateLimit, calls -> calls == 32));
        millis.accept(
            timeChange(
                () -> member.setConcurrency(HANDLERS_PER_MEMBER),
                calls -> calls <= HANDLERS_PER_MEMBER));
      }
      out.printf(
          "| slowest of %d changes of a limit, calls of 100 ms | %,d ms |%n",
          millis.getCount(), millis.getMax());
    }
  }

  /**
   * Lets the prefetch adapt, makes a change, and returns the milliseconds until the running calls
   * show it.
   */
  private long timeChange(Runnable change, IntPredicate hasApplied) {
    pass(Duration.ofSeconds(1));
    long start = System.nanoTime();
    change.run();
    Patience.until("the change applies", () -> hasApplied.test(running.get()));
    return Duration.ofNanos(System.nanoTime() - start).toMillis();
  }

  private void measureLoneMember(String at, String distance, String topic, int callMillis) {
    List<Double> rates = new ArrayList<>();
    try (Bowline bowline = Patience.connect(at)) {
      for (int round = -options.warmUps(); round < options.rounds(); round++) {
        handled.set(0);
        try (ReliableConsumer member =
            bowline
                .consumer(topic, "lone-" + UUID.randomUUID())
                .start(handlerThatWaits(callMillis))) {
          Patience.until("the member works", () -> handled.get() > 0, member::health);
          int before = handled.get();
          long start = System.nanoTime();
          Patience.holdsWithin(
              options.measurementDuration(), () -> handled.get() > LONE_BACKLOG * 3 / 4);
          if (round >= 0) {
            rates.add((handled.get() - before) * 1e9 / (System.nanoTime() - start));
          }
        }
      }
    }
    out.printf(
        "| a lone member with 16 handlers, calls of %d ms, %s | %,.0f/s |%n",
        callMillis, distance, MedianCalculator.of(rates, rate -> rate));
  }
}
