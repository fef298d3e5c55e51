// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.measure.PreciseWaiter;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/**
 * The delay and the database's load at one message a second and at rest, with one, three and ten
 * instances. The three services are almost idle, so they run at the same time.
 */
record LowTrafficOutboxScenario(BenchmarkOptions options, PrintStream out) {
  private static final String TITLE = "A trickle of one message a second, 2 ms from the servers";
  private static final String TABLE_HEADER =
      """
      | who | p50 ms | p95 ms | p99 ms | most ms | database round trips/s | at rest |
      |---|--:|--:|--:|--:|--:|--:|
      """;

  void run() throws Exception {
    if (options.isSelected(TITLE, "Bowline")) {
      out.printf("%n### %s%n%n%s", TITLE, TABLE_HEADER);
      ExecutorService threads = Executors.newCachedThreadPool();
      try (OutboxFixture fixture = new OutboxFixture()) {
        List<Callable<String>> services =
            Stream.of(1, 3, 10)
                .<Callable<String>>map(instances -> () -> measureTableRow(fixture, instances))
                .toList();
        for (Future<String> line : threads.invokeAll(services)) {
          out.print(line.get());
        }
      } finally {
        threads.shutdown();
      }
    }
  }

  private String measureTableRow(OutboxFixture fixture, int instances) throws Exception {
    String topic = "trickle-" + instances + "-" + Long.toString(System.nanoTime(), 36);
    fixture.kafka.bowline.admin().ensure(TopicSpec.of(topic).lanes(OutboxFixture.LANES));
    try (DelayedConnections route = new DelayedConnections(fixture, Duration.ofMillis(2))) {
      return measureWithLatency(fixture, route, topic, instances);
    }
  }

  private String measureWithLatency(
      OutboxFixture fixture, DelayedConnections route, String topic, int instances)
      throws Exception {
    List<JdbcOutbox> outboxes = new ArrayList<>();
    // These relays close with their connections.
    List<OutboxRelay> relays = new ArrayList<>();
    for (int i = 0; i < instances; i++) {
      outboxes.add(JdbcOutbox.in(route.pool, topic));
      relays.add(OutboxRelay.of(outboxes.get(i), route.bowline.producer(topic + i)).start());
    }
    int lanes = outboxes.getFirst().lanes();
    int share = (lanes + instances - 1) / instances;
    Patience.until(
        "the lanes are shared",
        () ->
            relays.stream().allMatch(one -> one.lanes() <= share)
                && relays.stream().mapToInt(OutboxRelay::lanes).sum() == lanes);
    MessageLatencyRecorder delays =
        new MessageLatencyRecorder(
            (int) Math.max(2, options.measurementDuration().toSeconds() * options.rounds()));
    try (ArrivalRecordingConsumer arrivals =
        new ArrivalRecordingConsumer(fixture.kafka.bootstrapServers, topic, delays)) {
      for (int i = 0; i < 100; i++) {
        appendInTransaction(outboxes.get(i % instances), topic, -1 - i);
      }
      Patience.until("the warm-up is sent", () -> outboxes.getFirst().pending().rows() == 0);
      double busy =
          roundTripsPerSecond(
              route,
              () -> {
                appendOnePerSecond(outboxes, topic, delays);
                arrivals.awaitAll();
              });
      sleepForMeasurementPeriods(options.rounds()); // several relays poll less only after a minute
      double resting = roundTripsPerSecond(route, () -> sleepForMeasurementPeriods(1));
      return "| Bowline, %s | %s | %.0f | %.0f |%n"
          .formatted(
              instances == 1 ? "1 instance" : instances + " instances",
              delays.formatPercentiles(),
              busy,
              resting);
    }
  }

  /** Random moments keep the appends out of step with the relays' polls. */
  private static void appendOnePerSecond(
      List<JdbcOutbox> outboxes, String topic, MessageLatencyRecorder delays) throws Exception {
    long begin = System.nanoTime();
    long second = Duration.ofSeconds(1).toNanos();
    for (int number = 0; number < delays.messageCount(); number++) {
      PreciseWaiter.sleepUntil(
          begin + number * second + ThreadLocalRandom.current().nextLong(second));
      appendInTransaction(outboxes.get(number % outboxes.size()), topic, number);
      delays.recordCommit(number);
    }
  }

  private void sleepForMeasurementPeriods(int periods) {
    PreciseWaiter.sleepUntil(System.nanoTime() + periods * options.measurementDuration().toNanos());
  }

  private static void appendInTransaction(JdbcOutbox outbox, String topic, int number)
      throws Exception {
    Message message = OutboxBenchmarkMessages.message(topic, number).header("number", "" + number);
    outbox.inTransaction(connection -> outbox.append(connection, message));
  }

  private interface Phase {
    void run() throws Exception;
  }

  private static double roundTripsPerSecond(DelayedConnections route, Phase phase)
      throws Exception {
    long before = route.databaseRoundTrips();
    long begun = System.nanoTime();
    phase.run();
    return (route.databaseRoundTrips() - before) * 1e9 / (System.nanoTime() - begun);
  }
}
