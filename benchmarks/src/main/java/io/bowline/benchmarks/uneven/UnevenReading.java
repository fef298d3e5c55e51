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
record UnevenReading(Options options, PrintStream out, UnevenFixture fixture, int size) {
  /** More than 64 handlers finish in a second of a turn, with its start. */
  private static final int BACKLOG_PER_SECOND = 20_000;

  /** The hottest key needs half a second for its part of these. */
  private static final int ZIPF_PER_SECOND = 2_000;

  /** More messages of the failing key than a consumer keeps in memory for one lane. */
  private static final int STALLED = 12_000;

  private record Rate(Turn turn) {
    @Override
    public String toString() {
      return "%,.0f msg/s %.1f us".formatted(turn.perSecond(), turn.cpu());
    }
  }

  /** A measurement without the failing key, and with it. */
  private record Pair(double without, double with) {}

  void run() throws Exception {
    out.printf("%n## Uneven traffic, %,d bytes: %s%n", size, fixture.title());
    Traffic runs = Traffic.runs(messages(BACKLOG_PER_SECOND), size);
    rates("runs of 250 messages per key", peer -> rate(peer, runs, body -> true));
    Traffic zipf = Traffic.zipf(messages(ZIPF_PER_SECOND), size);
    rates(
        "Zipf-distributed keys",
        peer -> turn(peer, zipf, body -> true, work -> work.until(zipf.keys().size())));
    Traffic even = Traffic.even(messages(BACKLOG_PER_SECOND), size, false);
    Traffic failing = Traffic.even(messages(BACKLOG_PER_SECOND), size, true).behindFailing(STALLED);
    pairs(
        "one key fails: handled/s in the other lanes",
        "%,.0f",
        peer -> new Pair(otherLanes(peer, even), otherLanes(peer, failing)));
    pairs(
        "one key fails: 99th percentile of latency in the other lanes, ms",
        "%,.1f",
        peer -> new Pair(latency(peer, false), latency(peer, true)));
  }

  private int messages(int perSecond) {
    return (int) Math.max(100, perSecond * options.time().toMillis() / 1_000);
  }

  private double otherLanes(Peer peer, Traffic backlog) throws Exception {
    return rate(peer, backlog, body -> Kind.of(body) == Kind.OTHER_LANE).turn.perSecond();
  }

  private double latency(Peer peer, boolean failing) throws Exception {
    Traffic backlog = Traffic.even(0, size, false).behindFailing(failing ? STALLED : 0);
    return new LiveTurn(fixture, size, options.time(), failing).percentile(peer, backlog);
  }

  private Rate rate(Peer peer, Traffic backlog, Predicate<byte[]> counts) throws Exception {
    return turn(peer, backlog, counts, work -> work.during(options.time()));
  }

  private Rate turn(
      Peer peer, Traffic backlog, Predicate<byte[]> counts, Function<Work, Turn> measure)
      throws Exception {
    UnevenFixture.Source source = fixture.source(backlog, false);
    Work work = new Work(counts);
    System.gc();
    AutoCloseable consumer = peer.opener().open(source, work);
    try {
      return new Rate(measure.apply(work));
    } finally {
      work.end();
      consumer.close();
    }
  }

  private interface Play<T> {
    T turn(Peer peer) throws Exception;
  }

  private <T> Map<String, List<T>> rounds(String scenario, Play<T> play) throws Exception {
    List<Peer> peers =
        fixture.peers().stream().filter(peer -> options.wants(scenario, peer.name())).toList();
    return Rounds.of(
        options,
        peers,
        Peer::name,
        (peer, round) -> {
          T result = play.turn(peer);
          String label = round < 0 ? "warm-up" : "round " + (round + 1);
          System.err.printf("  %s, %-8s %-33s %s%n", scenario, label, peer.name(), result);
          return result;
        });
  }

  private void rates(String scenario, Play<Rate> play) throws Exception {
    Map<String, List<Rate>> rates = rounds(scenario, play);
    head(rates, scenario, "handled/s | ratio (least to most) | CPU us");
    rates.forEach(
        (name, own) ->
            out.printf(
                "| %s | %,.0f | %s | %.1f |%n",
                name,
                Medians.of(turns(own), Turn::perSecond),
                Medians.ratio(turns(own), turns(rates.getOrDefault(UnevenFixture.PLAIN, own))),
                Medians.of(turns(own), Turn::cpu)));
  }

  private static List<Turn> turns(List<Rate> rates) {
    return rates.stream().map(Rate::turn).toList();
  }

  private void pairs(String scenario, String format, Play<Pair> play) throws Exception {
    Map<String, List<Pair>> pairs = rounds(scenario, play);
    head(pairs, scenario, "without the key | with it | ratio");
    pairs.forEach(
        (name, own) ->
            out.printf(
                "| %s | %s | %s | %.2f |%n",
                name,
                format.formatted(Medians.of(own, Pair::without)),
                format.formatted(Medians.of(own, Pair::with)),
                Medians.of(own, pair -> pair.with / pair.without)));
  }

  private void head(Map<String, ?> results, String scenario, String columns) {
    if (!results.isEmpty()) {
      out.printf("%n### %s%n%n| who | %s |%n|---|--:|--:|--:|%n", scenario, columns);
    }
  }
}
