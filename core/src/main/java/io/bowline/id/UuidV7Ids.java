// SPDX-License-Identifier: Apache-2.0
package io.bowline.id;

import java.security.SecureRandom;
import java.time.Clock;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.locks.ReentrantLock;
import java.util.random.RandomGenerator;

/**
 * Generates UUIDs of version 7 (RFC 9562): 48 bits for the milliseconds since 1970, 12 bits that
 * count within a millisecond, and 62 random bits. The ids of one object increase, also when the
 * clock is set back: the last time is then used until the clock has caught up. Thread-safe.
 */
public final class UuidV7Ids implements MessageIds {
  private static final int UUID_CHARS = 36;
  private static final int IDS_PER_MILLISECOND = 1 << 12;
  private static final long VERSION_7 = 0x7000L;
  private static final long VARIANT = 0x8000000000000000L;
  private static final long RANDOM_BITS_MASK = 0x3fffffffffffffffL;

  private final Clock clock;
  private final RandomGenerator random;
  private final ReentrantLock lock = new ReentrantLock();
  private long lastMillis;
  private int countInMillisecond;

  /** Creates ids with this clock and these random numbers, for tests and simulations. */
  public UuidV7Ids(Clock clock, RandomGenerator random) {
    this.clock = clock;
    this.random = random;
  }

  /** Creates ids with the system's clock, and a random generator that the system seeds. */
  public static UuidV7Ids system() {
    // The seed has more bits than the random part of an id.
    return new UuidV7Ids(Clock.systemUTC(), new SplittableRandom(new SecureRandom().nextLong()));
  }

  @Override
  public String next() {
    long time;
    long low;
    int number;
    lock.lock();
    try {
      advanceTimeAndCount(clock.millis());
      time = lastMillis;
      number = countInMillisecond;
      low = random.nextLong();
    } finally {
      lock.unlock();
    }
    return new UUID((time << 16) | VERSION_7 | number, VARIANT | (low & RANDOM_BITS_MASK))
        .toString();
  }

  /**
   * The time in an id of version 7, in milliseconds since 1970 by the clock of its process; empty
   * if it is not such an id.
   */
  public static OptionalLong millis(String id) {
    try {
      UUID uuid = id.length() == UUID_CHARS ? UUID.fromString(id) : null;
      return uuid != null && uuid.version() == 7 && uuid.variant() == 2
          ? OptionalLong.of(uuid.getMostSignificantBits() >>> 16)
          : OptionalLong.empty();
    } catch (IllegalArgumentException _) {
      return OptionalLong.empty();
    }
  }

  private void advanceTimeAndCount(long nowMillis) {
    if (nowMillis > lastMillis) {
      lastMillis = nowMillis;
      countInMillisecond = 0;
    } else if (++countInMillisecond == IDS_PER_MILLISECOND) {
      lastMillis++;
      countInMillisecond = 0;
    }
  }
}
