// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import java.util.Random;

/** The keys of all rounds, evenly distributed. */
final class PregeneratedKeys {
  private static final int DISTINCT_KEYS = 10_000;

  /**
   * The keys, generated in advance and the same for all, so that they cost no contestant anything.
   */
  private static final String[] RANDOM_KEY_SEQUENCE = generateKeySequence();

  private PregeneratedKeys() {}

  private static String[] generateKeySequence() {
    Random random = new Random(42);
    String[] names = new String[DISTINCT_KEYS];
    for (int i = 0; i < DISTINCT_KEYS; i++) {
      names[i] = "key-" + i;
    }
    String[] drawn = new String[1 << 17];
    for (int i = 0; i < drawn.length; i++) {
      drawn[i] = names[random.nextInt(DISTINCT_KEYS)];
    }
    return drawn;
  }

  /** The key of the message of this number. */
  static String of(long number) {
    return RANDOM_KEY_SEQUENCE[(int) (number & (RANDOM_KEY_SEQUENCE.length - 1))];
  }
}
