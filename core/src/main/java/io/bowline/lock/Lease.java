// SPDX-License-Identifier: Apache-2.0
package io.bowline.lock;

import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A lock that is held while its lease is renewed. Thread-safe. */
final class Lease implements HeldLock {
  private static final Logger log = LoggerFactory.getLogger(Lease.class);

  private final LeasedLocks locks;
  private final LockLease granted;

  /**
   * The listeners for a loss. They and the state are guarded by this object's monitor, so that each
   * is called exactly once.
   */
  private final List<Runnable> listeners = new ArrayList<>();

  private State state = State.HELD;
  private volatile long endNanos;

  private enum State {
    HELD,
    LOST,
    CLOSED
  }

  Lease(LeasedLocks locks, LockLease granted, long endNanos) {
    this.locks = locks;
    this.granted = granted;
    this.endNanos = endNanos;
  }

  LockLease granted() {
    return granted;
  }

  @Override
  public String name() {
    return granted.name();
  }

  @Override
  public long token() {
    return granted.token();
  }

  @Override
  public synchronized boolean isHeld() {
    return state == State.HELD && locks.nanos() - endNanos < 0;
  }

  @Override
  public void onLost(Runnable listener) {
    synchronized (this) {
      if (state == State.HELD) {
        listeners.add(listener);
        return;
      }
      if (state == State.CLOSED) {
        return;
      }
    }
    callListener(listener);
  }

  /** Sets the new end of the lease. */
  void lasts(long end) {
    endNanos = end;
  }

  /** The time until the lease ends. */
  long left() {
    return endNanos - locks.nanos();
  }

  /** Ends the lock and notifies the listeners. */
  void lost(String why) {
    List<Runnable> waiting;
    synchronized (this) {
      if (state != State.HELD) {
        return;
      }
      state = State.LOST;
      waiting = List.copyOf(listeners);
    }
    log.warn(
        "The lock of {} with token {} was lost, because {}: stop the work under it. Writes that"
            + " compare the token are refused from now on",
        name(),
        token(),
        why);
    waiting.forEach(this::callListener);
  }

  private void callListener(Runnable listener) {
    try {
      listener.run();
    } catch (RuntimeException failure) {
      log.warn("A listener for the loss of the lock of {} failed", name(), failure);
    }
  }

  @Override
  public void close() {
    synchronized (this) {
      if (state != State.HELD) {
        return;
      }
      state = State.CLOSED;
      listeners.clear();
    }
    locks.giveBack(this);
  }
}
