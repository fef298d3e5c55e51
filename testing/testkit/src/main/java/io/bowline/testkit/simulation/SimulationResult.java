// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import java.util.List;
import java.util.Map;

/**
 * The result of a simulation. Immutable.
 *
 * @param seed the random seed
 * @param events all events in order, each with its time
 * @param wrongs the broken guarantees; empty if there are none
 * @param counts the numbers of messages by outcome and processing
 */
record SimulationResult(
    long seed, List<String> events, List<String> wrongs, Map<String, Integer> counts) {

  /** Copies the lists. */
  public SimulationResult {
    events = List.copyOf(events);
    wrongs = List.copyOf(wrongs);
    counts = Map.copyOf(counts);
  }

  /**
   * Fails if a guarantee was broken, with the seed, the command that repeats it and the last
   * events.
   *
   * @throws AssertionError naming the broken guarantees
   */
  public void check() {
    if (!wrongs.isEmpty()) {
      List<String> last = events.subList(Math.max(0, events.size() - 40), events.size());
      throw new AssertionError(
          "In the simulation of seed "
              + seed
              + ": "
              + String.join("; ", wrongs)
              + "\nReplay it by -Dtest=SimulationTest#noSeedBreaksAPromise -Dbowline.seed="
              + seed
              + " -Dbowline.seeds=1\nThe last events:\n"
              + String.join("\n", last));
    }
  }

  /** The seed and the counts; {@link #check} names broken guarantees and the last events. */
  @Override
  public String toString() {
    return "SimulationResult[seed=%s, %s events, %s wrongs, counts=%s]"
        .formatted(seed, events.size(), wrongs.size(), counts);
  }
}
