// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import io.bowline.engine.Threads;
import io.bowline.engine.store.LeaseOwner;
import io.bowline.retry.Retry;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The one thread that calls the retry store, so that a frozen database takes no handler. It is
 * never interrupted: H2 closes its file when a writing thread is. Thread-safe.
 */
final class RetryStoreThread {
  private static final Logger log = LoggerFactory.getLogger(RetryStoreThread.class);
  private static final Retry OUTAGE_BACKOFF =
      Retry.forever().backoff(Duration.ofMillis(100), Duration.ofSeconds(2));

  private final RetryStoreComponents parts;
  private final BlockingQueue<Boolean> wakeSignal = new ArrayBlockingQueue<>(1);
  private final CountDownLatch stopRequested = new CountDownLatch(1);
  private final CountDownLatch threadEnded = new CountDownLatch(1);
  private volatile boolean started;
  private volatile boolean closing;

  /**
   * What the thread does.
   *
   * @param runIteration does what is due, and returns the time of the next round; it throws if the
   *     store cannot be reached
   * @param runWithoutStore does what is possible without the store
   * @param isEverythingSaved whether nothing is left to save
   * @param hasRunningCalls whether a call of the handler may still add to that
   */
  record LoopCallbacks(
      LongSupplier runIteration,
      Runnable runWithoutStore,
      BooleanSupplier isEverythingSaved,
      BooleanSupplier hasRunningCalls) {}

  RetryStoreThread(RetryStoreComponents parts) {
    this.parts = parts;
  }

  void start(LoopCallbacks work) {
    started = true;
    ThreadPoolExecutor pool =
        parts
            .machine()
            .pool(
                1,
                new LeaseOwner()
                    .markThreads(Threads.daemonFactory("bowline-retrystore-" + parts.group())),
                new ThreadPoolExecutor.DiscardPolicy());
    pool.execute(() -> {
      try {
        runUntilClosed(work);
      } catch (RuntimeException | Error failure) {
        // The loop catches failures, so this one was thrown while it handled another.
        parts.onThreadDied().accept(failure);
        log.error("The thread of the retry store of group {} stopped", parts.group(), failure);
      } finally {
        threadEnded.countDown();
        pool.shutdown();
      }
    });
  }

  /** Wakes the store's thread for its next iteration. */
  void wake() {
    wakeSignal.offer(true);
  }

  private void runUntilClosed(LoopCallbacks work) {
    int failures = 0;
    while (!shouldStop(work, failures)) {
      if (failures > 0) {
        waitAfterFailure(failures);
      }
      try {
        if (failures > 0) {
          work.runWithoutStore.run();
        }
        long next = work.runIteration.getAsLong();
        failures = 0;
        if (!shouldStop(work, 0)) {
          parts.machine().poll(wakeSignal, Duration.ofNanos(next - parts.clock().nanos()));
        }
      } catch (InterruptedException _) {
        // Only close() ends this thread.
      } catch (RuntimeException | Error failure) {
        failures++;
        parts.state().recordOutage(failure);
      }
    }
  }

  /**
   * Waits after a failure. That precedes every step that may fail again, so the thread never spins.
   */
  private void waitAfterFailure(int consecutiveFailures) {
    try {
      parts
          .machine()
          .await(
              stopRequested,
              OUTAGE_BACKOFF.delayAfter(consecutiveFailures, parts.machine().random()));
    } catch (InterruptedException _) {
      // Only close() ends this thread.
    }
  }

  /**
   * Whether the thread ends: when a stop was requested, or when the consumer closes and everything
   * is saved. Closing does not wait for an unreachable store, since another member repeats the
   * unsaved work.
   */
  private boolean shouldStop(LoopCallbacks work, int consecutiveFailures) {
    return stopRequested.getCount() == 0
        || (closing
            && (work.isEverythingSaved.getAsBoolean()
                || (consecutiveFailures > 1 && !work.hasRunningCalls.getAsBoolean())));
  }

  /** Waits at most this long until nothing is left to save, and ends the thread. */
  void close(Duration timeout) {
    closing = true;
    wake();
    try {
      if (started) {
        parts.machine().await(threadEnded, timeout);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } finally {
      stopRequested.countDown();
      wake();
    }
  }
}
