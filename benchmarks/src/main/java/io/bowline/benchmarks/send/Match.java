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
 * One discipline with one body size: several rounds of all contestants, after warm-up rounds. The
 * order is reversed in each round.
 */
record Match(SendFixture fixture, Discipline discipline, Options options) {
  /** The most bytes in flight: Bowline's default, and the same for all. */
  static final long WINDOW_BYTES = 16L << 20;

  /** The results of each contestant, in the order of the rounds. */
  Map<String, List<Result>> play(int size) throws Exception {
    return Rounds.of(
        options,
        discipline.entries(),
        entry -> entry.name(),
        (entry, round) -> turn(entry, size, round));
  }

  /** Each turn has a new client, which knows nothing of the topics of earlier turns. */
  private Result turn(Entry<Contestant.Opener> entry, int size, int number) throws Exception {
    String topic = fixture.freshTopic(discipline);
    Tally tally = new Tally();
    try (Contestant contestant = entry.subject().open(tally)) {
      Round round = new Round(contestant, tally, size, options.time());
      Result result = discipline.oneByOne() ? round.oneByOne(topic) : round.pipelined(topic);
      result.turn().report(options, number, entry.name());
      return result;
    }
  }
}
