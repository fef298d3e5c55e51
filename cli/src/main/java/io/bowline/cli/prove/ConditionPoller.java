// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Waits for a condition that no event announces. */
final class ConditionPoller {
  static final Duration INTERVAL = Duration.ofMillis(200);

  interface Condition<E extends Exception> {
    boolean isMet() throws E;
  }

  private ConditionPoller() {}

  /** Tests the condition every 200 ms until it holds. Returns false if the time is up first. */
  static <E extends Exception> boolean awaitCondition(
      Condition<E> condition, BooleanSupplier timeIsUp) throws E {
    do {
      LockSupport.parkNanos(INTERVAL.toNanos());
      if (condition.isMet()) {
        return true;
      }
    } while (!timeIsUp.getAsBoolean());
    return false;
  }
}
