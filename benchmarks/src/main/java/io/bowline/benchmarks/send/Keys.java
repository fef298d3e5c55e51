// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import java.util.Random;

/** The keys of all rounds, evenly distributed. */
final class Keys {
  private static final int KEYS = 10_000;

  /**
   * The keys, generated in advance and the same for all, so that they cost no contestant anything.
   */
  private static final String[] DRAWN = drawn();

  private Keys() {}

  private static String[] drawn() {
    Random random = new Random(42);
    String[] names = new String[KEYS];
    for (int i = 0; i < KEYS; i++) {
      names[i] = "key-" + i;
    }
    String[] drawn = new String[1 << 17];
    for (int i = 0; i < drawn.length; i++) {
      drawn[i] = names[random.nextInt(KEYS)];
    }
    return drawn;
  }

  /** The key of the message of this number. */
  static String of(long number) {
    return DRAWN[(int) (number & (DRAWN.length - 1))];
  }
}
