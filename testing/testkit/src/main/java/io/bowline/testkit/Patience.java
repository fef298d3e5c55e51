// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.Bowline;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.TransportConfig;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The waits of tests, and their common limit. The limit is far above what a busy machine needs,
 * since it only decides when a test that hangs fails. For a slower machine, {@code
 * -Dbowline.patience=3} makes it three times as long.
 */
public final class Patience {
  /**
   * The time limit of one wait, before {@code bowline.patience} multiplies it. Mutation testing
   * shortens it, because there a test that hangs is the usual result.
   */
  private static final Duration UNSCALED_WAIT_LIMIT =
      Duration.ofSeconds(Long.getLong("bowline.patience.seconds", 120));

  private static final Duration MIN_PAUSE_BETWEEN_CHECKS = Duration.ofMillis(5);
  private static final Duration MAX_PAUSE_BETWEEN_CHECKS = Duration.ofMillis(100);

  private Patience() {}

  /**
   * The limit of one wait: 2 minutes, multiplied by {@code bowline.patience}, a whole number from
   * 1.
   */
  public static Duration limit() {
    return UNSCALED_WAIT_LIMIT.multipliedBy(Math.max(1, Integer.getInteger("bowline.patience", 1)));
  }

  /**
   * The connect timeout for clients in tests: a quarter of {@link #limit}. A new broker on a busy
   * machine may need longer for its first answer than the product's default of 10 s. Some calls to
   * a paused broker take this long.
   */
  public static Duration connect() {
    return limit().dividedBy(4);
  }

  /** Calls {@link Bowline#connect} with the {@link #connect()} timeout for tests. */
  public static Bowline connect(String address) {
    return Bowline.at(address).connectTimeout(connect()).connect();
  }

  /** The configuration of a transport with the {@link #connect()} timeout for tests. */
  public static TransportConfig config(String address) {
    return TransportConfig.of(BrokerAddress.parse(address)).connectTimeout(connect());
  }

  /**
   * Waits until the condition is true. It is checked on this thread, every 5 ms if that is quick,
   * and with pauses of up to 100 ms if it takes time, as a request to a server does.
   *
   * @param description the condition in words, as in "Waited 120 s until …"
   * @throws AssertionError if it is not true within {@link #limit}
   */
  public static void until(String description, BooleanSupplier condition) {
    until(description, condition, () -> "no change");
  }

  /**
   * Waits until the condition is true, and reports the actual state if it does not become true.
   *
   * @param actualState called once, after the time has run out
   * @throws AssertionError if it is not true within {@link #limit}
   */
  public static void until(String description, BooleanSupplier condition, Supplier<?> actualState) {
    until(limit(), description, condition, actualState);
  }

  static void until(
      Duration limit, String description, BooleanSupplier condition, Supplier<?> actualState) {
    if (!holdsWithin(limit, condition)) {
      throw new AssertionError(
          "Waited "
              + limit.toSeconds()
              + " s until "
              + description
              + "; found "
              + actualState.get());
    }
  }

  /** Waits up to the time limit for the condition, and returns whether it became true. */
  public static boolean holdsWithin(Duration limit, BooleanSupplier condition) {
    long end = System.nanoTime() + limit.toNanos();
    for (long begun = System.nanoTime(); !condition.getAsBoolean(); begun = System.nanoTime()) {
      long now = System.nanoTime();
      if (now - end > 0) {
        return false;
      }
      LockSupport.parkNanos(pauseBeforeNextCheck(Duration.ofNanos(now - begun)).toNanos());
    }
    return true;
  }

  /**
   * The pause after a check of a condition: ten times as long as the check, within bounds, so that
   * the processor is left to what the test waits for.
   */
  static Duration pauseBeforeNextCheck(Duration checkDuration) {
    long nanos = Math.max(MIN_PAUSE_BETWEEN_CHECKS.toNanos(), 10 * checkDuration.toNanos());
    return Duration.ofNanos(Math.min(MAX_PAUSE_BETWEEN_CHECKS.toNanos(), nanos));
  }
}
