// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.measure.Entry;
import io.bowline.benchmarks.measure.Options;
import io.bowline.benchmarks.measure.Rounds;
import io.bowline.benchmarks.send.Round.Result;
import io.bowline.benchmarks.send.SendFixture.Discipline;
import java.util.List;
import java.util.Map;

/**
 * One comparison of producers with one body size: several rounds of all contestants, after warm-up
 * rounds. The order is reversed in each round.
 */
record Match(SendFixture fixture, Discipline discipline, Options options) {
  /** The most bytes in flight: Bowline's default, and the same for all. */
  static final long WINDOW_BYTES = 16L << 20;

  /** The results of each contestant, in the order of the rounds. */
  Map<String, List<Result>> measureAllRounds(int bodyBytes) throws Exception {
    return Rounds.measureAll(
        options,
        discipline.entries(),
        entry -> entry.name(),
        (entry, round) -> measureTurn(entry, bodyBytes, round));
  }

  /**
   * Measures one producer once, with a new client that knows nothing of the topics of earlier
   * measurements.
   */
  private Result measureTurn(Entry<Contestant.Opener> entry, int bodyBytes, int roundNumber)
      throws Exception {
    String topic = fixture.freshTopic(discipline);
    Tally tally = new Tally();
    try (Contestant contestant = entry.subject().open(tally)) {
      Round round = new Round(contestant, tally, bodyBytes, options.turnDuration());
      Result result =
          discipline.awaitsEachConfirm()
              ? round.measureOneByOne(topic)
              : round.measurePipelined(topic);
      result.turn().printProgress(options, roundNumber, entry.name());
      return result;
    }
  }
}
