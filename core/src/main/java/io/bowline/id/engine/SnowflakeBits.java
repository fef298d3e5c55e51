// SPDX-License-Identifier: Apache-2.0
package io.bowline.id.engine;

/**
 * Calculates Snowflake ids and their order. A <em>tick</em> combines a millisecond and the count
 * within it in one number. Pure.
 */
public final class SnowflakeBits {
  /** 2015-01-01T00:00:00Z, from which ids count their time. */
  public static final long EPOCH_MILLIS = 1_420_070_400_000L;

  public static final int WORKER_ID_COUNT = 1 << 10;

  /** The first millisecond whose ids would not fit into 63 bits. */
  public static final long TIMESTAMP_LIMIT_MILLIS = 1L << 41;

  /**
   * The value of the last tick, which is a millisecond with a count within it, before any id was
   * generated.
   */
  public static final long NO_TICK = -1;

  /** The result of {@link #nextTick} if the clock must advance first. */
  public static final long WAIT_FOR_CLOCK = -2;

  private static final int COUNT_BITS = 12;
  private static final int COUNT_MASK = (1 << COUNT_BITS) - 1;
  private static final int WORKER_BITS = 10;

  private SnowflakeBits() {}

  /**
   * Builds a Snowflake id from a worker id and a tick, which is a millisecond with a count within
   * it.
   */
  public static long composeId(long tick, int worker) {
    long millis = tick >>> COUNT_BITS;
    return (millis << (WORKER_BITS + COUNT_BITS))
        | ((long) worker << COUNT_BITS)
        | (tick & COUNT_MASK);
  }

  /** The milliseconds since the epoch in an id. */
  public static long millisOf(long id) {
    return id >>> (WORKER_BITS + COUNT_BITS);
  }

  public static int workerOf(long id) {
    return (int) (id >>> COUNT_BITS) & (WORKER_ID_COUNT - 1);
  }

  /** The millisecond of a tick; -1 for {@link #NO_TICK}. */
  static long millisOfTick(long tick) {
    return tick >> COUNT_BITS;
  }

  /** The last tick before a millisecond. */
  static long lastTickBefore(long millis) {
    return (millis << COUNT_BITS) - 1;
  }

  /** The tick after the last one at this time: always a higher one, or {@link #WAIT_FOR_CLOCK}. */
  public static long nextTick(long lastTick, long nowMillis) {
    long lastMillis = millisOfTick(lastTick);
    if (nowMillis > lastMillis) {
      return nowMillis << COUNT_BITS;
    }
    return nowMillis == lastMillis && (lastTick & COUNT_MASK) != COUNT_MASK
        ? lastTick + 1
        : WAIT_FOR_CLOCK;
  }

  /** The number of milliseconds until there is a tick after the last one. */
  public static long millisUntilNextTick(long lastTick, long nowMillis) {
    return millisOfTick(lastTick + 1) - nowMillis;
  }
}
