// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.measure.PreciseWaiter;
import io.bowline.benchmarks.outbox.MessageLatencyRecorder.MeasuredFrom;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The delay of scheduled messages from their due time to a plain Kafka consumer, while transactions
 * append to the same outbox. An append that fails ends the run.
 */
record ScheduledSendLatencyScenario(BenchmarkOptions options, PrintStream out) {
  private static final String TITLE = "From due time to consumer";
  private static final String TABLE_HEADER =
      """
      | who | early | appends meanwhile, none failed | p50 ms | p95 ms | p99 ms | most ms |
      |---|--:|--:|--:|--:|--:|--:|
      """;

  /** How many messages are due at the same moment, for each second that a measurement lasts. */
  private static final int BURST_MESSAGES_PER_SECOND = 25_000;

  private static final int SINGLE_MESSAGES_PER_SECOND = 5;

  /**
   * The time between single messages is no multiple of the relay's interval, so that single
   * messages meet each of its phases.
   */
  private static final long SINGLE_MESSAGE_INTERVAL_MILLIS = 370;

  /**
   * The outbox's limit on pending messages. It is below the number that is due at once, so appends
   * would fail if the relay released them all together.
   */
  private static final int MAX_PENDING = 50_000;

  private static final long APPEND_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final Instant PLACEHOLDER_DUE_TIME = Instant.parse("2901-01-01T00:00:00Z");

  private record DueTimePattern(String name, int messages, long intervalMillis) {}

  private record RoundResult(MessageLatencyRecorder delays, long appends) {}

  /** Measures the delays of scheduled messages, and prints their table. */
  void run() throws Exception {
    int many = messagesPerRound(BURST_MESSAGES_PER_SECOND);
    List<DueTimePattern> chosen =
        new ArrayList<>(
            List.of(
                new DueTimePattern(
                    "single messages",
                    messagesPerRound(SINGLE_MESSAGES_PER_SECOND),
                    SINGLE_MESSAGE_INTERVAL_MILLIS),
                new DueTimePattern("%,d at once".formatted(many), many, 0)));
    chosen.removeIf(one -> !options.isSelected(TITLE, one.name));
    if (!chosen.isEmpty()) {
      System.err.println(TITLE);
      out.printf("%n### %s%n%n%s", TITLE, TABLE_HEADER);
      try (OutboxFixture fixture = new OutboxFixture()) {
        for (DueTimePattern one : chosen) {
          measureAndPrintRow(fixture, one);
        }
      }
    }
  }

  private int messagesPerRound(int perSecond) {
    return (int) Math.max(1, options.measurementDuration().toMillis() * perSecond / 1_000);
  }

  private void measureAndPrintRow(OutboxFixture fixture, DueTimePattern entry) throws Exception {
    List<MessageLatencyRecorder> rounds = new ArrayList<>();
    long early = 0;
    long appends = 0;
    for (int number = -options.warmUps(); number < options.rounds(); number++) {
      RoundResult round = measureRound(fixture, entry);
      System.err.printf(
          "  %-9s %-28s %s%n",
          number < 0 ? "warm-up" : number + 1,
          entry.name,
          MessageLatencyRecorder.formatPercentiles(List.of(round.delays), MeasuredFrom.DUE));
      early += round.delays.countEarlyArrivals();
      if (number >= 0) {
        rounds.add(round.delays);
        appends += round.appends;
      }
    }
    out.printf(
        "| %s | %d | %,d | %s |%n",
        entry.name,
        early,
        appends,
        MessageLatencyRecorder.formatPercentiles(rounds, MeasuredFrom.DUE));
    out.flush();
  }

  private RoundResult measureRound(OutboxFixture fixture, DueTimePattern entry) throws Exception {
    String topic = fixture.kafka.replaceTopic(OutboxFixture.LANES);
    String other = topic + "-appended";
    fixture.kafka.bowline.admin().ensure(TopicSpec.of(other).lanes(1));
    fixture.database.execute("truncate bowline_outbox, bowline_key_sequence");
    fixture.database.execute("truncate bowline_outbox_scheduled restart identity");
    JdbcOutbox outbox =
        JdbcOutbox.in(fixture.database.dataSource(), topic)
            .keySequences(topic)
            .maxPending(MAX_PENDING)
            .scheduling();
    outbox.inTransaction(
        connection -> {
          for (int number = 0; number < entry.messages; number++) {
            outbox.schedule(
                connection,
                OutboxBenchmarkMessages.message(topic, number).header("number", "" + number),
                PLACEHOLDER_DUE_TIME);
          }
          return true;
        });
    MessageLatencyRecorder delays = new MessageLatencyRecorder(entry.messages);
    long appends = 0;
    try (ArrivalRecordingConsumer arrivals =
            new ArrivalRecordingConsumer(fixture.kafka.bootstrapServers, topic, delays);
        OutboxRelay relay = OutboxRelay.of(outbox, fixture.kafka.bowline.producer(topic)).start()) {
      Patience.until("the relay has all lanes", () -> relay.lanes() == outbox.lanes());
      long due = makeDueSoon(fixture, entry, delays);
      PreciseWaiter.sleepUntil(due);
      while (delays.pendingArrivals().getCount() > 0
          && System.nanoTime() - due < Patience.limit().toNanos()) {
        long number = appends++;
        outbox.inTransaction(
            connection ->
                outbox.append(connection, OutboxBenchmarkMessages.message(other, number)));
        PreciseWaiter.sleepUntil(System.nanoTime() + APPEND_INTERVAL_NANOS);
      }
      arrivals.awaitAll();
    }
    return new RoundResult(delays, appends);
  }

  /**
   * Sets the due times, with a margin for setting them; the database has the clock of this machine.
   *
   * @return the first, as a value of {@link System#nanoTime}
   */
  private static long makeDueSoon(
      OutboxFixture fixture, DueTimePattern entry, MessageLatencyRecorder delays) throws Exception {
    long margin = 1_000L + entry.messages / 15;
    long nanos = System.nanoTime() + Duration.ofMillis(margin).toNanos();
    long millis = Instant.now().toEpochMilli() + 1 + margin;
    for (int number = 0; number < entry.messages; number++) {
      delays.recordDueTime(
          number, nanos + Duration.ofMillis(number * entry.intervalMillis).toNanos());
    }
    fixture.database.execute(
        "update bowline_outbox_scheduled set due_at = ? + (id - 1) * ?",
        millis,
        entry.intervalMillis);
    fixture.database.execute("vacuum analyze");
    return nanos;
  }
}
