// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** The testkit's Patience for the tests of core, which cannot depend on the testkit. */
public final class Await {
  /** How long a test waits for what must come: far longer than it takes. */
  public static final long PATIENCE_SECONDS =
      Long.getLong("bowline.patience.seconds", 120)
          * Math.max(1, Integer.getInteger("bowline.patience", 1));

  private Await() {}

  /** The limit of all waits, for calls that take a timeout which no test may reach. */
  public static Duration limit() {
    return Duration.ofSeconds(PATIENCE_SECONDS);
  }

  /** Returns once this holds. */
  public static void until(String what, BooleanSupplier holds) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
    while (!holds.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError("Waited " + PATIENCE_SECONDS + " s until " + what);
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
    }
  }
}
