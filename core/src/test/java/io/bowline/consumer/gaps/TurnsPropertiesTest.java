// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.gaps;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Seed;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Members that take turns in a lane, through leases that end, crashes and losses: what was lost is
 * reported, and nothing else. A negative number is one that was reported and not lost.
 */
@ExtendWith(Seed.class)
@Tag("full")
final class TurnsPropertiesTest {
  private static final int RUNS = Boolean.getBoolean("bowline.long") ? 100_000 : 1_000;
  private static final int STEPS = 150;

  private static int play(boolean loses) {
    int losses = 0;
    for (long seed : Seed.series(RUNS)) {
      TurnsModel played = new TurnsModel(new Random(seed), loses);
      played.play(STEPS);
      assertEquals(
          Set.of(), played.wrong(), () -> "-Dbowline.seed=" + seed + ": " + played.trace());
      losses += played.losses();
    }
    return losses;
  }

  @Test
  void everyLossIsReportedAndNothingElse() {
    int losses = play(true);
    assertTrue(losses > RUNS / 4, "too few losses to show anything: " + losses);
  }

  @Test
  void nothingIsReportedWithoutALoss() {
    assertEquals(0, play(false));
  }
}
