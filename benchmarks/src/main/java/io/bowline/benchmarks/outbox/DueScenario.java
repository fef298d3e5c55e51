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
  private static final String HEAD =
      """
      | who | early | appends meanwhile, none failed | p50 ms | p95 ms | p99 ms | most ms |
      |---|--:|--:|--:|--:|--:|--:|
      """;

  /** The numbers of messages for each second of a turn. */
  private static final int AT_ONCE = 25_000;

  private static final int SINGLE = 5;

  /** No multiple of the relay's interval, so that single messages meet each of its phases. */
  private static final long SINGLES_APART_MILLIS = 370;

  /** Below the number that is due at once, so that releasing all would fail the appends. */
  private static final int MAX_PENDING = 50_000;

  private static final long APPENDS_APART = TimeUnit.MILLISECONDS.toNanos(5);
  private static final Instant FUTURE = Instant.parse("2901-01-01T00:00:00Z");

  private record Entry(String name, int messages, long apartMillis) {}

  private record Round(Delays delays, long appends) {}

  /** Measures, and prints. */
  void run() throws Exception {
    int many = count(AT_ONCE);
    List<Entry> chosen =
        new ArrayList<>(
            List.of(
                new Entry("single messages", count(SINGLE), SINGLES_APART_MILLIS),
                new Entry("%,d at once".formatted(many), many, 0)));
    chosen.removeIf(one -> !options.wants(TITLE, one.name));
    if (!chosen.isEmpty()) {
      System.err.println(TITLE);
      out.printf("%n### %s%n%n%s", TITLE, HEAD);
      try (OutboxFixture fixture = new OutboxFixture()) {
        for (Entry one : chosen) {
          measure(fixture, one);
        }
      }
    }
  }

  private int count(int perSecond) {
    return (int) Math.max(1, options.time().toMillis() * perSecond / 1_000);
  }

  private void measure(OutboxFixture fixture, Entry one) throws Exception {
    List<Delays> rounds = new ArrayList<>();
    long early = 0;
    long appends = 0;
    for (int number = -options.warmUps(); number < options.rounds(); number++) {
      Round round = round(fixture, one);
      System.err.printf(
          "  %-9s %-28s %s%n",
          number < 0 ? "warm-up" : number + 1,
          one.name,
          Delays.line(List.of(round.delays), Delay.DUE));
      early += round.delays.early();
      if (number >= 0) {
        rounds.add(round.delays);
        appends += round.appends;
      }
    }
    out.printf(
        "| %s | %d | %,d | %s |%n", one.name, early, appends, Delays.line(rounds, Delay.DUE));
    out.flush();
  }

  private Round round(OutboxFixture fixture, Entry one) throws Exception {
    String topic = fixture.kafka.freshTopic(OutboxFixture.LANES);
    String other = topic + "-appended";
    fixture.kafka.bowline.admin().ensure(TopicSpec.of(other).lanes(1));
    fixture.database.execute("truncate bowline_outbox, bowline_key_sequence");
    fixture.database.execute("truncate bowline_outbox_scheduled restart identity");
    JdbcOutbox outbox =
        JdbcOutbox.in(fixture.database.source(), topic)
            .keySequences(topic)
            .maxPending(MAX_PENDING)
            .scheduling();
    outbox.inTransaction(
        connection -> {
          for (int number = 0; number < one.messages; number++) {
            outbox.schedule(
                connection, Load.message(topic, number).header("number", "" + number), FUTURE);
          }
          return true;
        });
    Delays delays = new Delays(one.messages);
    long appends = 0;
    try (Arrivals arrivals = new Arrivals(fixture.kafka.hosts, topic, delays);
        OutboxRelay relay = OutboxRelay.of(outbox, fixture.kafka.bowline.producer(topic)).start()) {
      Patience.until("the relay has all lanes", () -> relay.lanes() == outbox.lanes());
      long due = makeDueSoon(fixture, one, delays);
      Waits.until(due);
      while (delays.missing().getCount() > 0
          && System.nanoTime() - due < Patience.limit().toNanos()) {
        long number = appends++;
        outbox.inTransaction(connection -> outbox.append(connection, Load.message(other, number)));
        Waits.until(System.nanoTime() + APPENDS_APART);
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
  private static long makeDueSoon(OutboxFixture fixture, Entry one, Delays delays)
      throws Exception {
    long margin = 1_000L + one.messages / 15;
    long nanos = System.nanoTime() + Duration.ofMillis(margin).toNanos();
    long millis = Instant.now().toEpochMilli() + 1 + margin;
    for (int number = 0; number < one.messages; number++) {
      delays.due(number, nanos + Duration.ofMillis(number * one.apartMillis).toNanos());
    }
    fixture.database.execute(
        "update bowline_outbox_scheduled set due_at = ? + (id - 1) * ?", millis, one.apartMillis);
    fixture.database.execute("vacuum analyze");
    return nanos;
  }
}
