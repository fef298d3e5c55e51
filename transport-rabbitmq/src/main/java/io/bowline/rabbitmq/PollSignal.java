// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Wakes the polling thread when a message arrives on one of its channels, or one of them ends.
 * Thread-safe.
 */
final class PollSignal {
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition rung = lock.newCondition();
  private long rings;

  void ring() {
    lock.lock();
    try {
      rings++;
      rung.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** The number of signals so far. Read it before checking for messages, so that none is missed. */
  long rings() {
    lock.lock();
    try {
      return rings;
    } finally {
      lock.unlock();
    }
  }

  /** Waits until there are more signals than this, or the time is over. */
  void await(long heard, long nanos) throws InterruptedException {
    long left = nanos;
    lock.lock();
    try {
      while (rings == heard && left > 0) {
        left = rung.awaitNanos(left);
      }
    } finally {
      lock.unlock();
    }
  }
}
