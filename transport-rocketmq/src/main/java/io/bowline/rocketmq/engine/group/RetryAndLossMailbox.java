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
 * Passes retries and losses from a member's {@link RetryAndLossMonitor} to its polling thread, and
 * the end of the member back. Thread-safe.
 */
public final class RetryAndLossMailbox {
  private final Runnable wakePollingThread;

  /**
   * The message losses that the polling thread has yet to report. Bounded, since the brokers are
   * not checked again while any is left.
   */
  private final Queue<Loss> unreportedLosses = new ConcurrentLinkedQueue<>();

  private final CountDownLatch closedLatch = new CountDownLatch(1);
  private volatile RetryTopicBatch retryBatch = new RetryTopicBatch(List.of());
  private boolean retryQueueLockInUse;

  /**
   * Starts without retries and losses.
   *
   * @param wakePollingThread ends a wait of the polling thread
   */
  public RetryAndLossMailbox(Runnable wakePollingThread) {
    this.wakePollingThread = wakePollingThread;
  }

  void addLoss(Loss loss) {
    unreportedLosses.add(loss);
  }

  boolean hasLosses() {
    return !unreportedLosses.isEmpty();
  }

  public @Nullable Loss pollLoss() {
    return unreportedLosses.poll();
  }

  /**
   * Passes a batch of retries to the polling thread, in place of the previous one, which is
   * settled.
   */
  synchronized void offerRetries(RetryTopicBatch batch) {
    retryBatch = batch;
    if (isClosed()) {
      batch.abandon();
    }
    wakePollingThread.run();
  }

  /** The latest batch of retries; at first an empty one. */
  public RetryTopicBatch retryBatch() {
    return retryBatch;
  }

  /**
   * Records whether the background reader of retries holds or is requesting the broker's lock on a
   * retry queue. Closing waits until it does not.
   */
  synchronized void setRetryQueueLockInUse(boolean inUse) {
    retryQueueLockInUse = inUse;
    notifyAll();
  }

  boolean isClosed() {
    return closedLatch.getCount() == 0;
  }

  /** Waits this long, or until the member closes. */
  void pauseUnlessClosed(Duration time) throws InterruptedException {
    var _ = closedLatch.await(time.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Stops the background checks for retries and losses, and waits at most this long until their
   * retry queue is committed and unlocked.
   */
  public synchronized void closeAndAwaitUnlock(Duration timeout) throws InterruptedException {
    closedLatch.countDown();
    retryBatch.abandon();
    long end = System.nanoTime() + timeout.toNanos();
    while (retryQueueLockInUse && end - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
    }
  }
}
