// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/** Wakes threads that wait for a change, such as the arrival of a message. Thread-safe. */
public final class ChangeSignal {
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition signalled = lock.newCondition();
  private long signalCount;

  public void signalAll() {
    lock.lock();
    try {
      signalCount++;
      signalled.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** The number of signals so far. Read it before checking the state, so that none is missed. */
  public long signalCount() {
    lock.lock();
    try {
      return signalCount;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits until there are more signals than this, or the time is over; false after an interrupt.
   */
  public boolean awaitSignalAfter(long seenCount, long timeoutNanos) {
    return awaitWhile(() -> signalCount == seenCount, timeoutNanos);
  }

  /**
   * Waits while a condition holds, at most this long; it is checked after each signal.
   *
   * @return false if an interrupt ended the wait; the flag stays set
   */
  public boolean awaitWhile(BooleanSupplier condition, long timeoutNanos) {
    long left = timeoutNanos;
    lock.lock();
    try {
      while (condition.getAsBoolean() && left > 0) {
        left = signalled.awaitNanos(left);
      }
      return true;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    } finally {
      lock.unlock();
    }
  }
}
