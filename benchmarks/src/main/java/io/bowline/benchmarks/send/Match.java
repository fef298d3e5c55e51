// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.measure.Entry;
import io.bowline.benchmarks.measure.Options;
import io.bowline.benchmarks.measure.Rounds;
import io.bowline.benchmarks.send.Round.Result;
import io.bowline.benchmarks.send.SendFixture.Discipline;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * One discipline with one body size: several rounds of all contestants, after warm-up rounds. The
 * order is reversed in each round.
 */
record Match(SendFixture fixture, Discipline discipline, Options options) {
  /** The most bytes in flight: Bowline's default, and the same for all. */
  static final long WINDOW_BYTES = 16L << 20;

  private record Player(String name, Contestant contestant, Round round) {}

  /** The results of each contestant, in the order of the rounds. */
  Map<String, List<Result>> play(int size) throws Exception {
    List<Player> players = new ArrayList<>();
    try {
      for (Entry<Contestant.Opener> entry : discipline.entries()) {
        players.add(player(entry, size));
      }
      return Rounds.of(options, players, Player::name, this::turn);
    } finally {
      for (Player player : players) {
        player.contestant.close();
      }
    }
  }

  private Player player(Entry<Contestant.Opener> entry, int size) throws Exception {
    Tally tally = new Tally();
    Contestant contestant = entry.subject().open(tally);
    return new Player(entry.name(), contestant, new Round(contestant, tally, size, options.time()));
  }

  private Result turn(Player player, int round) throws Exception {
    String topic = fixture.freshTopic(discipline);
    Result result =
        discipline.oneByOne() ? player.round.oneByOne(topic) : player.round.pipelined(topic);
    result.turn().report(options, round, player.name);
    return result;
  }
}
