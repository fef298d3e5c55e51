// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.lane;

import java.util.function.LongSupplier;

/** Until when the leases of a relay are valid, by the clock of this process. Thread-safe. */
public final class RelayLeaseValidity {
  private final LongSupplier nanoClock;
  private volatile long validUntilNanos;

  public RelayLeaseValidity(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.validUntilNanos = nanoClock.getAsLong();
  }

  public void extendTo(long deadlineNanos) {
    validUntilNanos = deadlineNanos;
  }

  /** Whether the leases have not expired by the local clock; the store may end them earlier. */
  public boolean isValid() {
    return nanoClock.getAsLong() - validUntilNanos < 0;
  }
}
