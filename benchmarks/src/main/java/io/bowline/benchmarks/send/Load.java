// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import java.time.Duration;
import java.util.Random;

/**
 * The messages of a round: bodies of one size under evenly distributed keys.
 *
 * @param size bytes of a body
 * @param window the most messages in flight
 * @param time the length of a round
 */
record Load(int size, int window, Duration time) {
  static final int KEYS = 10_000;

  /**
   * The keys, generated in advance and the same for all, so that they cost no contestant anything.
   */
  private static final String[] DRAWN = drawn();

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
  static String key(long number) {
    return DRAWN[(int) (number & (DRAWN.length - 1))];
  }

  /** A body that does not compress. */
  byte[] body() {
    byte[] body = new byte[size];
    new Random(7).nextBytes(body);
    return body;
  }
}
