// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import io.bowline.Seed;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Scheduler and bounds against a simple model, through any order of arrivals, completions, failures
 * and lanes that come and go. The runs begin small, so that the first that fails is short; its seed
 * replays it.
 */
@ExtendWith(Seed.class)
@Tag("full")
final class KeySchedulerPropertiesTest {
  private static final boolean LONG = Boolean.getBoolean("bowline.long");

  @Test
  void keysKeepTheirOrderAndAllIsDrainedWhateverHappensToTheLanes() {
    int runs = LONG ? 10_000 : 300;
    for (int steps = 8; steps <= 512; steps *= 2) {
      for (long seed : Seed.series(runs)) {
        String name = "-Dbowline.seed=" + seed + ", steps " + steps;
        new SchedulerModel(seed, name, Math.min(40, steps / 4)).play(steps);
      }
    }
  }
}
