// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

/**
 * Shares what a member may receive among its receiving threads. A permit is taken from the start of
 * a receive until the polling thread counts its message. Thread-safe.
 */
final class ReceivePermits {
  private int allowed;
  private int taken;
  private boolean closed;

  /**
   * Sets the number of permits.
   *
   * @param counted the messages that the polling thread has counted since its last call
   */
  synchronized void allow(int permits, int counted) {
    boolean none = allowed <= taken;
    allowed = permits;
    taken -= counted;
    if (none && allowed > taken) {
      notifyAll();
    }
  }

  /** Waits for at least one permit, and takes at most this many; 0 once this is closed. */
  synchronized int take(int most) throws InterruptedException {
    while (!closed && allowed <= taken) {
      wait();
    }
    int permits = closed ? 0 : Math.min(most, allowed - taken);
    taken += permits;
    return permits;
  }

  /** Returns the permits for which no message came. */
  synchronized void unused(int permits) {
    allow(allowed, permits);
  }

  synchronized void close() {
    closed = true;
    notifyAll();
  }
}
