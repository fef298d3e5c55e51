// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A lock that callers and the client's thread hold for a microsecond or two in turn. A thread that
 * finds it taken spins for about that long before it sleeps, since sleeping and waking cost more
 * than a whole send.
 */
final class SpinningLaneLock extends ReentrantLock {
  private static final long serialVersionUID = 1L;
  private static final int MAX_SPINS = 200;

  /** The longest time that a client's thread waits for the lock to report a failure. */
  private static final long LONGEST_WAIT_MILLIS = 1_000;

  private static final boolean SPINNING_HELPS = Runtime.getRuntime().availableProcessors() > 1;

  @Override
  public void lock() {
    if (!tryLockSpinning()) {
      super.lock();
    }
  }

  /** Locks if that succeeds within the spins. */
  boolean tryLockSpinning() {
    boolean locked = tryLock();
    for (int i = 0; i < MAX_SPINS && !locked && SPINNING_HELPS; i++) {
      Thread.onSpinWait();
      locked = !isLocked() && tryLock();
    }
    return locked;
  }

  /** Locks within {@link #LONGEST_WAIT_MILLIS}; false if that fails. */
  boolean tryLockWithTimeout() {
    try {
      return tryLock(LONGEST_WAIT_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return tryLock();
    }
  }
}
