// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

/**
 * The keys of a producer's messages: evenly spread, skewed or repeated many times in a row, as the
 * seed decides.
 */
final class RandomKeyGenerator {
  private static final int EVEN_DISTRIBUTION_KEY_COUNT = 4;
  private static final int UNEVEN_DISTRIBUTION_KEY_COUNT = 16;
  private static final int MAX_CONSECUTIVE_REPEATS = 40;

  private final VirtualTimeScheduler time;
  private final KeyDistribution distribution;
  private int repeatedKeyIndex;
  private int remainingRepeats;

  private enum KeyDistribution {
    EVEN,
    SKEWED,
    RUNS
  }

  RandomKeyGenerator(VirtualTimeScheduler time) {
    this.time = time;
    this.distribution =
        KeyDistribution.values()[time.random().nextInt(KeyDistribution.values().length)];
  }

  String next() {
    int number =
        switch (distribution) {
          case EVEN -> time.random().nextInt(EVEN_DISTRIBUTION_KEY_COUNT);
          // About Zipf's law: key n has a share proportional to 1 / n.
          case SKEWED -> (int) Math.pow(UNEVEN_DISTRIBUTION_KEY_COUNT, time.random().nextDouble());
          case RUNS -> nextRepeatedKeyIndex();
        };
    return "k" + number;
  }

  private int nextRepeatedKeyIndex() {
    if (remainingRepeats == 0) {
      repeatedKeyIndex = time.random().nextInt(UNEVEN_DISTRIBUTION_KEY_COUNT);
      remainingRepeats = 1 + time.random().nextInt(MAX_CONSECUTIVE_REPEATS);
    }
    remainingRepeats--;
    return repeatedKeyIndex;
  }
}
