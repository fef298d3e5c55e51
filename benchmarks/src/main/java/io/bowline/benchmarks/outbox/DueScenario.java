// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.measure.Options;
import io.bowline.benchmarks.measure.Waits;
import io.bowline.benchmarks.outbox.Delays.Delay;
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
record DueScenario(Options options, PrintStream out) {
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
  private static final long SINGLES_APART_MILLIS = 370;

  /**
   * The outbox's limit on pending messages. It is below the number that is due at once, so appends
   * would fail if the relay released them all together.
   */
  private static final int MAX_PENDING = 50_000;

  private static final long APPEND_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final Instant PLACEHOLDER_DUE_TIME = Instant.parse("2901-01-01T00:00:00Z");

  private record Entry(String name, int messages, long apartMillis) {}

  private record Round(Delays delays, long appends) {}

  /** Measures the delays of scheduled messages, and prints their table. */
  void run() throws Exception {
    int many = messagesPerRound(BURST_MESSAGES_PER_SECOND);
    List<Entry> chosen =
        new ArrayList<>(
            List.of(
                new Entry(
                    "single messages",
                    messagesPerRound(SINGLE_MESSAGES_PER_SECOND),
                    SINGLES_APART_MILLIS),
                new Entry("%,d at once".formatted(many), many, 0)));
    chosen.removeIf(one -> !options.isSelected(TITLE, one.name));
    if (!chosen.isEmpty()) {
      System.err.println(TITLE);
      out.printf("%n### %s%n%n%s", TITLE, TABLE_HEADER);
      try (OutboxFixture fixture = new OutboxFixture()) {
        for (Entry one : chosen) {
          measureAndPrintRow(fixture, one);
        }
      }
    }
  }

  private int messagesPerRound(int perSecond) {
    return (int) Math.max(1, options.turnDuration().toMillis() * perSecond / 1_000);
  }

  private void measureAndPrintRow(OutboxFixture fixture, Entry entry) throws Exception {
    List<Delays> rounds = new ArrayList<>();
    long early = 0;
    long appends = 0;
    for (int number = -options.warmUps(); number < options.rounds(); number++) {
      Round round = measureRound(fixture, entry);
      System.err.printf(
          "  %-9s %-28s %s%n",
          number < 0 ? "warm-up" : number + 1,
          entry.name,
          Delays.formatPercentiles(List.of(round.delays), Delay.DUE));
      early += round.delays.countEarlyArrivals();
      if (number >= 0) {
        rounds.add(round.delays);
        appends += round.appends;
      }
    }
    out.printf(
        "| %s | %d | %,d | %s |%n",
        entry.name, early, appends, Delays.formatPercentiles(rounds, Delay.DUE));
    out.flush();
  }

  private Round measureRound(OutboxFixture fixture, Entry entry) throws Exception {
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
                Load.message(topic, number).header("number", "" + number),
                PLACEHOLDER_DUE_TIME);
          }
          return true;
        });
    Delays delays = new Delays(entry.messages);
    long appends = 0;
    try (Arrivals arrivals = new Arrivals(fixture.kafka.bootstrapServers, topic, delays);
        OutboxRelay relay = OutboxRelay.of(outbox, fixture.kafka.bowline.producer(topic)).start()) {
      Patience.until("the relay has all lanes", () -> relay.lanes() == outbox.lanes());
      long due = makeDueSoon(fixture, entry, delays);
      Waits.sleepUntil(due);
      while (delays.pendingArrivals().getCount() > 0
          && System.nanoTime() - due < Patience.limit().toNanos()) {
        long number = appends++;
        outbox.inTransaction(connection -> outbox.append(connection, Load.message(other, number)));
        Waits.sleepUntil(System.nanoTime() + APPEND_INTERVAL_NANOS);
      }
      arrivals.awaitAll();
    }
    return new Round(delays, appends);
  }

  /**
   * Sets the due times, with a margin for setting them; the database has the clock of this machine.
   *
   * @return the first, as a value of {@link System#nanoTime}
   */
  private static long makeDueSoon(OutboxFixture fixture, Entry entry, Delays delays)
      throws Exception {
    long margin = 1_000L + entry.messages / 15;
    long nanos = System.nanoTime() + Duration.ofMillis(margin).toNanos();
    long millis = Instant.now().toEpochMilli() + 1 + margin;
    for (int number = 0; number < entry.messages; number++) {
      delays.recordDueTime(number, nanos + Duration.ofMillis(number * entry.apartMillis).toNanos());
    }
    fixture.database.execute(
        "update bowline_outbox_scheduled set due_at = ? + (id - 1) * ?", millis, entry.apartMillis);
    fixture.database.execute("vacuum analyze");
    return nanos;
  }
}
