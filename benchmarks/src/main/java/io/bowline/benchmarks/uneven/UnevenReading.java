// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.uneven;

import io.bowline.benchmarks.measure.Medians;
import io.bowline.benchmarks.measure.Options;
import io.bowline.benchmarks.measure.Rounds;
import io.bowline.benchmarks.measure.Turn;
import io.bowline.benchmarks.uneven.Traffic.Kind;
import io.bowline.benchmarks.uneven.UnevenFixture.Peer;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;

/** Measures consumers under uneven traffic on one broker, and prints a table for each scenario. */
record UnevenReading(Options options, PrintStream out, UnevenFixture fixture, int bodyBytes) {
  /**
   * The backlog for each second of a measurement. It is more than 64 handlers can finish, even with
   * the time for the start.
   */
  private static final int BACKLOG_PER_SECOND = 20_000;

  /**
   * The Zipf-distributed messages for each second of a measurement. The hottest key needs half a
   * second for its part of them.
   */
  private static final int ZIPF_PER_SECOND = 2_000;

  /** More messages of the failing key than a consumer keeps in memory for one lane. */
  private static final int FAILING_KEY_BACKLOG = 12_000;

  private record Rate(Turn turn) {
    @Override
    public String toString() {
      return "%,.0f msg/s %.1f us".formatted(turn.messagesPerSecond(), turn.cpuMicrosPerMessage());
    }
  }

  /** A measurement without the failing key, and with it. */
  private record Pair(double without, double with) {}

  void run() throws Exception {
    out.printf("%n## Uneven traffic, %,d bytes: %s%n", bodyBytes, fixture.title());
    Traffic runs = Traffic.groupedByKey(messagesPerTurn(BACKLOG_PER_SECOND), bodyBytes);
    measureAndPrintRates(
        "runs of 250 messages per key", peer -> measureRate(peer, runs, body -> true));
    Traffic zipf = Traffic.zipf(messagesPerTurn(ZIPF_PER_SECOND), bodyBytes);
    measureAndPrintRates(
        "Zipf-distributed keys",
        peer ->
            measureTurn(
                peer, zipf, body -> true, work -> work.measureUntilCount(zipf.keys().size())));
    Traffic even = Traffic.evenlySpread(messagesPerTurn(BACKLOG_PER_SECOND), bodyBytes, false);
    Traffic failing =
        Traffic.evenlySpread(messagesPerTurn(BACKLOG_PER_SECOND), bodyBytes, true)
            .withFailingMessagesFirst(FAILING_KEY_BACKLOG);
    measureAndPrintPairs(
        "one key fails: handled/s in the other lanes",
        "%,.0f",
        peer -> new Pair(measureOtherLanesRate(peer, even), measureOtherLanesRate(peer, failing)));
    measureAndPrintPairs(
        "one key fails: 99th percentile of latency in the other lanes, ms",
        "%,.1f",
        peer -> new Pair(measureP99Millis(peer, false), measureP99Millis(peer, true)));
  }

  private int messagesPerTurn(int perSecond) {
    return (int) Math.max(100, perSecond * options.turnDuration().toMillis() / 1_000);
  }

  private double measureOtherLanesRate(Peer peer, Traffic backlog) throws Exception {
    return measureRate(peer, backlog, body -> Kind.of(body) == Kind.OTHER_LANE)
        .turn
        .messagesPerSecond();
  }

  private double measureP99Millis(Peer peer, boolean failing) throws Exception {
    Traffic backlog =
        Traffic.evenlySpread(0, bodyBytes, false)
            .withFailingMessagesFirst(failing ? FAILING_KEY_BACKLOG : 0);
    return new LiveTurn(fixture, bodyBytes, options.turnDuration(), failing)
        .measureP99Millis(peer, backlog);
  }

  private Rate measureRate(Peer peer, Traffic backlog, Predicate<byte[]> isCounted)
      throws Exception {
    return measureTurn(peer, backlog, isCounted, work -> work.measureFor(options.turnDuration()));
  }

  private Rate measureTurn(
      Peer peer, Traffic backlog, Predicate<byte[]> isCounted, Function<Work, Turn> measure)
      throws Exception {
    UnevenFixture.Source source = fixture.prepareBacklog(backlog, false);
    Work work = new Work(isCounted);
    System.gc();
    AutoCloseable consumer = peer.opener().open(source, work);
    try {
      return new Rate(measure.apply(work));
    } finally {
      work.endMeasurement();
      consumer.close();
    }
  }

  private interface Play<T> {
    T measure(Peer peer) throws Exception;
  }

  private <T> Map<String, List<T>> measureAllRounds(String scenario, Play<T> play)
      throws Exception {
    List<Peer> peers =
        fixture.consumersUnderTest().stream()
            .filter(peer -> options.isSelected(scenario, peer.name()))
            .toList();
    return Rounds.measureAll(
        options,
        peers,
        Peer::name,
        (peer, round) -> {
          T result = play.measure(peer);
          String label = round < 0 ? "warm-up" : "round " + (round + 1);
          System.err.printf("  %s, %-8s %-33s %s%n", scenario, label, peer.name(), result);
          return result;
        });
  }

  private void measureAndPrintRates(String scenario, Play<Rate> play) throws Exception {
    Map<String, List<Rate>> rates = measureAllRounds(scenario, play);
    printTableHeader(rates, scenario, "handled/s | ratio (least to most) | CPU us");
    rates.forEach(
        (name, own) ->
            out.printf(
                "| %s | %,.0f | %s | %.1f |%n",
                name,
                Medians.of(toTurns(own), Turn::messagesPerSecond),
                Medians.formatRateRatios(
                    toTurns(own),
                    toTurns(rates.getOrDefault(UnevenFixture.PLAIN_CONSUMER_LABEL, own))),
                Medians.of(toTurns(own), Turn::cpuMicrosPerMessage)));
  }

  private static List<Turn> toTurns(List<Rate> rates) {
    return rates.stream().map(Rate::turn).toList();
  }

  private void measureAndPrintPairs(String scenario, String format, Play<Pair> play)
      throws Exception {
    Map<String, List<Pair>> pairs = measureAllRounds(scenario, play);
    printTableHeader(pairs, scenario, "without the key | with it | ratio");
    pairs.forEach(
        (name, own) ->
            out.printf(
                "| %s | %s | %s | %.2f |%n",
                name,
                format.formatted(Medians.of(own, Pair::without)),
                format.formatted(Medians.of(own, Pair::with)),
                Medians.of(own, pair -> pair.with / pair.without)));
  }

  private void printTableHeader(Map<String, ?> results, String scenario, String columns) {
    if (!results.isEmpty()) {
      out.printf("%n### %s%n%n| who | %s |%n|---|--:|--:|--:|%n", scenario, columns);
    }
  }
}
