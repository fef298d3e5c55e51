// SPDX-License-Identifier: Apache-2.0
package io.bowline.id.engine;

import java.time.Clock;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/** The wall clock, the steady clock, and how to wait for some nanoseconds. */
public record IdClocks(Clock clock, LongSupplier nanoClock, LongConsumer sleepNanos) {
  public static IdClocks of(Clock clock) {
    return new IdClocks(clock, System::nanoTime, LockSupport::parkNanos);
  }

  public long millisSinceIdEpoch() {
    return clock.millis() - SnowflakeBits.EPOCH_MILLIS;
  }
}
