// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

/** The delay before the next query: it grows while the outbox is empty. Pure. */
final class PollPace {
  /** The shortest: 10 ms. */
  static final long SHORTEST_MILLIS = 10;

  /** The longest: 1 s. */
  static final long LONGEST_MILLIS = 1_000;

  /** The longest while other instances append, since they cannot wake this relay: 80 ms. */
  static final long SHARED_MILLIS = 80;

  /**
   * The longest while an outbox with two or three relays is idle: 250 ms. More relays poll less
   * often.
   */
  static final long SHARED_IDLE_MILLIS = 250;

  private static final long IDLE_MILLIS_PER_RELAY = 125;

  /** After a minute without a message, an outbox counts as idle. */
  static final long IDLE_MILLIS = 60_000;

  private long pause = SHORTEST_MILLIS;
  private long quietFor;

  /** Messages were appended by this process, and are committed or will be soon. */
  void expected() {
    pause = SHORTEST_MILLIS / 2;
    quietFor = 0;
  }

  boolean isIdle() {
    return quietFor >= IDLE_MILLIS;
  }

  /**
   * The delay in milliseconds, after a query that returned new rows or none.
   *
   * @param relays how many relays the outbox has
   */
  long after(boolean found, int relays) {
    quietFor = found ? 0 : quietFor + pause;
    long ifShared =
        isIdle()
            ? Math.max(SHARED_IDLE_MILLIS, (relays - 1) * IDLE_MILLIS_PER_RELAY)
            : SHARED_MILLIS;
    long longest = relays > 1 ? Math.min(ifShared, LONGEST_MILLIS) : LONGEST_MILLIS;
    pause = found ? SHORTEST_MILLIS : Math.min(2 * pause, longest);
    return pause;
  }
}
