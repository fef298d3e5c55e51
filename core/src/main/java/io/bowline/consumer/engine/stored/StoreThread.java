// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.stored;

import io.bowline.engine.Threads;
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
final class StoreThread {
  private static final Logger log = LoggerFactory.getLogger(StoreThread.class);
  private static final Retry OUTAGE =
      Retry.forever().backoff(Duration.ofMillis(100), Duration.ofSeconds(2));

  private final StoreParts parts;
  private final BlockingQueue<Boolean> bell = new ArrayBlockingQueue<>(1);
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final CountDownLatch ended = new CountDownLatch(1);
  private volatile boolean started;
  private volatile boolean closing;

  /**
   * What the thread does.
   *
   * @param round does what is due, and returns the time of the next round; it throws if the store
   *     cannot be reached
   * @param whileAway does what is possible without the store
   * @param saved whether nothing is left to save
   * @param running whether a call of the handler may still add to that
   */
  record Work(
      LongSupplier round, Runnable whileAway, BooleanSupplier saved, BooleanSupplier running) {}

  StoreThread(StoreParts parts) {
    this.parts = parts;
  }

  void start(Work work) {
    started = true;
    ThreadPoolExecutor pool =
        parts
            .machine()
            .pool(
                1,
                Threads.daemons("bowline-retrystore-" + parts.group()),
                new ThreadPoolExecutor.DiscardPolicy());
    pool.execute(
        () -> {
          try {
            runUntilClosed(work);
          } catch (RuntimeException | Error failure) { // while another failure was handled
            parts.died().accept(failure);
            log.error("The thread of the retry store of group {} stopped", parts.group(), failure);
          } finally {
            ended.countDown();
            pool.shutdown();
          }
        });
  }

  /** Wakes the store's thread for its next iteration. */
  void wake() {
    bell.offer(true);
  }

  private void runUntilClosed(Work work) {
    int failures = 0;
    while (!isOver(work, failures)) {
      if (failures > 0) {
        waitAfterFailure(failures);
      }
      try {
        if (failures > 0) {
          work.whileAway.run();
        }
        long next = work.round.getAsLong();
        failures = 0;
        if (!isOver(work, 0)) {
          parts.machine().poll(bell, Duration.ofNanos(next - parts.clock().nanos()));
        }
      } catch (InterruptedException ignored) {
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
  private void waitAfterFailure(int failures) {
    try {
      parts.machine().await(stopped, OUTAGE.delayAfter(failures, parts.machine().random()));
    } catch (InterruptedException ignored) {
      // Only close() ends this thread.
    }
  }

  /**
   * Closing does not wait for a store that is away: unsaved progress is repeated by another member.
   */
  private boolean isOver(Work work, int failures) {
    return stopped.getCount() == 0
        || (closing
            && (work.saved.getAsBoolean() || (failures > 1 && !work.running.getAsBoolean())));
  }

  /** Waits at most this long until nothing is left to save, and ends the thread. */
  void close(Duration longest) {
    closing = true;
    wake();
    try {
      if (started) {
        parts.machine().await(ended, longest);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } finally {
      stopped.countDown();
      wake();
    }
  }
}
