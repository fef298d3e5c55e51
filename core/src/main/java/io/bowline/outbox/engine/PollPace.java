// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

/** The delay before the next query: it grows while the outbox is empty. Pure. */
final class PollPace {
  /** The shortest: 10 ms. */
  static final long SHORTEST_MILLIS = 10;

  /** The longest: 1 s. */
  static final long LONGEST_MILLIS = 1_000;

  /**
   * This many queries follow an append at the shortest interval, since its commit may take a
   * moment.
   */
  private static final int EAGER = 50;

  private long pause = SHORTEST_MILLIS;
  private int eager;

  /** Messages were appended by this process and will be committed soon. */
  void expected() {
    pause = SHORTEST_MILLIS;
    eager = EAGER;
  }

  /** The delay in milliseconds, after a query that returned something or nothing. */
  long after(boolean found) {
    if (found || eager > 0) {
      eager = Math.max(0, eager - 1);
      pause = SHORTEST_MILLIS;
    } else {
      pause = Math.min(2 * pause, LONGEST_MILLIS);
    }
    return pause;
  }
}
