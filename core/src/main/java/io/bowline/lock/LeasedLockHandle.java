// SPDX-License-Identifier: Apache-2.0
package io.bowline.lock;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.store.TransactionScope;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A lock that is held while its lease is renewed. Thread-safe. */
final class LeasedLockHandle implements HeldLock {
  private static final Logger log = LoggerFactory.getLogger(LeasedLockHandle.class);

  private final LeasedLocks locks;
  private final LockLease storeLease;

  /**
   * The listeners for a loss. They and the state are guarded by this object's monitor, so that each
   * is called exactly once.
   */
  private final List<Runnable> lossListeners = new ArrayList<>();

  private State state = State.HELD;
  private volatile long endNanos;
  private volatile @Nullable Thread closingThread;

  private enum State {
    HELD,
    LOST,
    CLOSED
  }

  LeasedLockHandle(LeasedLocks locks, LockLease storeLease, long endNanos) {
    this.locks = locks;
    this.storeLease = storeLease;
    this.endNanos = endNanos;
  }

  LockLease storeLease() {
    return storeLease;
  }

  @Override
  public String name() {
    return storeLease.name();
  }

  @Override
  public long token() {
    return storeLease.token();
  }

  @Override
  public synchronized boolean isHeld() {
    return state == State.HELD && locks.nowNanos() - endNanos < 0;
  }

  @Override
  public void onLost(Runnable listener) {
    synchronized (this) {
      if (state == State.HELD) {
        lossListeners.add(listener);
        return;
      }
      if (state == State.CLOSED) {
        return;
      }
    }
    callListener(listener);
  }

  /** Sets the new end of the lease. */
  void extendUntil(long newEndNanos) {
    endNanos = newEndNanos;
  }

  /** The time until the lease ends. */
  long remainingNanos() {
    return endNanos - locks.nowNanos();
  }

  /** Ends the lock and notifies the listeners. */
  void markLost(String why) {
    List<Runnable> waiting;
    synchronized (this) {
      if (state != State.HELD) {
        return;
      }
      state = State.LOST;
      waiting = List.copyOf(lossListeners);
    }
    log.warn(
        "The lock of {} with token {} was lost, because {}. Stop the work under it, take the lock"
            + " again, and read again. A fence refuses this token only once a later holder has"
            + " passed that fence",
        LogSafeText.formatName(name()),
        token(),
        why);
    waiting.forEach(this::callListener);
  }

  private void callListener(Runnable listener) {
    try {
      listener.run();
    } catch (RuntimeException failure) {
      log.warn(
          "A listener for the loss of the lock of {} failed",
          LogSafeText.formatName(name()),
          failure);
    }
  }

  @Override
  public void close() {
    if (markClosed()) {
      closingThread = Thread.currentThread();
      TransactionScope.runAtEnd(() -> locks.releaseIfOwned(this));
    }
  }

  /** Releases the lease, also if a transaction still keeps it. */
  void releaseNow() {
    markClosed();
    locks.releaseIfOwned(this);
  }

  private synchronized boolean markClosed() {
    if (state != State.HELD) {
      return false;
    }
    state = State.CLOSED;
    lossListeners.clear();
    return true;
  }

  boolean wasClosedByThisThread() {
    return Thread.currentThread().equals(closingThread);
  }

  long endNanos() {
    return endNanos;
  }
}
