// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.group;

import io.bowline.transport.Loss;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Passes retries and losses from a member's {@link GroupWatch} to its polling thread, and the end
 * of the member back. Thread-safe.
 */
public final class GroupNews {
  private final Runnable wake;

  /**
   * The losses that the polling thread has yet to report. Bounded, since the watch makes no check
   * while any is left.
   */
  private final Queue<Loss> losses = new ConcurrentLinkedQueue<>();

  private final CountDownLatch closing = new CountDownLatch(1);
  private volatile RetryBatch retries = new RetryBatch(List.of());
  private boolean locking;

  /**
   * Starts without retries and losses.
   *
   * @param wake ends a wait of the polling thread
   */
  public GroupNews(Runnable wake) {
    this.wake = wake;
  }

  void missed(Loss loss) {
    losses.add(loss);
  }

  boolean hasLosses() {
    return !losses.isEmpty();
  }

  public @Nullable Loss nextLoss() {
    return losses.poll();
  }

  /**
   * Passes a batch of retries to the polling thread, in place of the previous one, which is
   * settled.
   */
  synchronized void offer(RetryBatch batch) {
    retries = batch;
    if (isClosed()) {
      batch.abandon();
    }
    wake.run();
  }

  /** The latest batch of retries; at first an empty one. */
  public RetryBatch retries() {
    return retries;
  }

  /** Records whether the watch has a queue's lock, or asks for it. */
  synchronized void locking(boolean now) {
    locking = now;
    notifyAll();
  }

  boolean isClosed() {
    return closing.getCount() == 0;
  }

  /** Waits this long, or until the member closes. */
  void pause(Duration time) throws InterruptedException {
    boolean unused = closing.await(time.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Ends the watch, and waits at most this long until it has committed and unlocked its queue. */
  public synchronized void close(Duration within) throws InterruptedException {
    closing.countDown();
    retries.abandon();
    long end = System.nanoTime() + within.toNanos();
    while (locking && end - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
    }
  }
}
