// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.outbox.MessageLatencyRecorder.MeasuredFrom;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.outbox.OutboxRelay;
import java.io.PrintStream;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * The delay from the commit to a plain Kafka consumer, at 1,500 transactions a second. Each
 * transaction has a scheduled time, so that a pause counts for all messages that were due
 * meanwhile.
 */
record OutboxLatencyScenario(BenchmarkOptions options, PrintStream out) {
  static final int TRANSACTIONS_PER_SECOND = 1_500;
  private static final String TABLE_HEADER =
      """
      | who | from | p50 ms | p95 ms | p99 ms | most ms |
      |---|---|--:|--:|--:|--:|
      """;
  private static final String INSERT_TRADE_SQL = "insert into bench_trade (trade) values (?)";

  private record OutboxVariant(String name, boolean usesKeySequences) {}

  /** Measures the delays from commit to consumer, and prints their table. */
  void run() throws Exception {
    String title =
        "From commit to consumer, %,d transactions a second".formatted(TRANSACTIONS_PER_SECOND);
    List<OutboxVariant> chosen = new ArrayList<>();
    for (OutboxVariant one :
        List.of(
            new OutboxVariant("Bowline", false),
            new OutboxVariant("Bowline, key sequences", true))) {
      if (options.isSelected(title, one.name)) {
        chosen.add(one);
      }
    }
    if (!chosen.isEmpty()) {
      System.err.println(title);
      out.printf("%n### %s%n%n%s", title, TABLE_HEADER);
      try (OutboxFixture fixture = new OutboxFixture()) {
        fixture.database.execute("create table bench_trade (trade bigint not null)");
        for (OutboxVariant one : chosen) {
          measureAndPrintRows(fixture, one);
        }
      }
    }
  }

  /** Measures all rounds of one outbox configuration, and prints the percentiles of its delays. */
  private void measureAndPrintRows(OutboxFixture fixture, OutboxVariant entry) throws Exception {
    List<MessageLatencyRecorder> rounds = new ArrayList<>();
    for (int number = -options.warmUps(); number < options.rounds(); number++) {
      MessageLatencyRecorder round = measureRound(fixture, entry.usesKeySequences);
      System.err.printf(
          "  %-9s %-28s %s%n", number < 0 ? "warm-up" : number + 1, entry.name, round);
      if (number >= 0) {
        rounds.add(round);
      }
    }
    for (MeasuredFrom from : MeasuredFrom.values()) {
      out.printf(
          "| %s | %s | %s |%n",
          entry.name, from, MessageLatencyRecorder.formatPercentiles(rounds, from));
    }
    out.flush();
  }

  private MessageLatencyRecorder measureRound(OutboxFixture fixture, boolean usesKeySequences)
      throws Exception {
    String topic = fixture.kafka.replaceTopic(OutboxFixture.LANES);
    fixture.database.execute("truncate bowline_outbox, bowline_key_sequence, bench_trade");
    fixture.database.vacuumAndCheckpoint();
    JdbcOutbox plain = JdbcOutbox.in(fixture.database.dataSource(), topic);
    JdbcOutbox outbox = usesKeySequences ? plain.keySequences(topic) : plain;
    int messages =
        (int)
            Math.max(
                100, options.measurementDuration().toMillis() * TRANSACTIONS_PER_SECOND / 1_000);
    MessageLatencyRecorder delays = new MessageLatencyRecorder(messages);
    try (ArrivalRecordingConsumer arrivals =
            new ArrivalRecordingConsumer(fixture.kafka.bootstrapServers, topic, delays);
        OutboxRelay relay = OutboxRelay.of(outbox, fixture.kafka.bowline.producer(topic)).start();
        FixedRateLoadGenerator schedule = new FixedRateLoadGenerator(TRANSACTIONS_PER_SECOND)) {
      while (relay.lanes() < outbox.lanes()) {
        Thread.onSpinWait();
      }
      schedule.run(delays, number -> commitTradeWithMessage(outbox, topic, number));
      arrivals.awaitAll();
    }
    return delays;
  }

  private static void commitTradeWithMessage(JdbcOutbox outbox, String topic, int number)
      throws Exception {
    outbox.inTransaction(
        connection -> {
          insertTrade(connection, number);
          return outbox.append(
              connection,
              OutboxBenchmarkMessages.message(topic, number).header("number", "" + number));
        });
  }

  private static void insertTrade(Connection connection, int number) throws SQLException {
    try (PreparedStatement insert = connection.prepareStatement(INSERT_TRADE_SQL)) {
      insert.setLong(1, number);
      insert.executeUpdate();
    }
  }
}
