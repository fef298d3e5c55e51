// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.Seed;
import io.bowline.gap.engine.GapModel.Kind;
import java.util.Random;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Chains and detector against a simple account of what was lost, through any order of sends, tries,
 * copies, losses, crashes and lanes that come and go. The runs begin small, so that the first that
 * fails is short; its seed replays it.
 */
@ExtendWith(Seed.class)
@Tag("full")
final class GapPropertiesTest {
  private static final boolean LONG = Boolean.getBoolean("bowline.long");
  private static final int SIZES = 5;

  private static final long[] FOUND = {
    14_377_805_045_407L, // without a store: a late duplicate, and a late send that ended as UNKNOWN
  };

  private static void runs(Kind kind, int histories) {
    for (int size = 0; size < SIZES; size++) {
      int steps = 16 << (2 * size);
      for (long seed : Seed.series(histories / SIZES, FOUND)) {
        GapModel played = new GapModel(random(seed), kind);
        try {
          played.play(steps);
        } catch (RuntimeException | AssertionError broken) {
          throw new AssertionError(
              "-Dbowline.seed=" + seed + ", steps " + steps + ", " + played.trace(), broken);
        }
      }
    }
  }

  /** Random's first choice is the same for all small seeds, so those are mixed. */
  private static Random random(long seed) {
    return new Random(seed == (int) seed ? new SplittableRandom(seed).nextLong() : seed);
  }

  private static int histories() {
    return LONG ? 35_000 : 500;
  }

  @Test
  void everyLossThatALaterNumberPromisesIsReportedThroughCrashesAndHandOvers() {
    runs(new Kind(true, true, true), histories());
  }

  @Test
  void everyLossThatALaterNumberPromisesIsReportedInOneMember() {
    runs(new Kind(false, false, true), histories());
  }

  @Test
  void nothingIsReportedWithoutALossThroughCrashesAndHandOvers() {
    runs(new Kind(true, true, false), histories());
  }

  @Test
  void nothingIsReportedWithoutALossThoughNothingIsKept() {
    runs(new Kind(false, true, false), histories());
  }
}
