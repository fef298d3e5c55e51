// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs steps that mostly wait for the broker at the same time, so that round trips do not add up.
 */
public final class ParallelTasks {
  private static final Logger log = LoggerFactory.getLogger(ParallelTasks.class);
  private static final int MAX_REQUEST_THREADS = 8;
  private static final int MAX_CLOSING_THREADS = 256;

  private ParallelTasks() {}

  /** Makes a request for each item, at most eight at a time. */
  public static <T> void runConcurrently(List<T> items, Consumer<T> request) {
    runConcurrently("bowline-request", MAX_REQUEST_THREADS, items, request);
  }

  /**
   * Closes the items concurrently, since each may wait for handlers. A failure is logged, and does
   * not stop the others.
   */
  public static <T> void closeConcurrently(List<T> items, Consumer<T> closeItem) {
    runConcurrently(
        "bowline-closing",
        MAX_CLOSING_THREADS,
        items,
        one -> {
          try {
            closeItem.accept(one);
          } catch (RuntimeException | Error failure) {
            log.warn("Closing {} failed; the others are closed all the same", one, failure);
          }
        });
  }

  /**
   * Returns when no step runs any more. After a failure no further step begins, and the first
   * failure is thrown. An interrupt is passed on to the steps.
   */
  private static <T> void runConcurrently(
      String threadName, int maxThreads, List<T> items, Consumer<T> step) {
    if (items.size() <= 1) {
      items.forEach(step);
      return;
    }
    Queue<T> left = new ConcurrentLinkedQueue<>(items);
    AtomicReference<Throwable> failure = new AtomicReference<>();
    Runnable work =
        () -> {
          try {
            for (T next = left.poll(); next != null; next = left.poll()) {
              step.accept(next);
            }
          } catch (RuntimeException | Error e) {
            left.clear();
            failure.compareAndSet(null, e);
          }
        };
    joinAll(
        Stream.generate(() -> Threads.start(threadName, work))
            .limit(Math.min(maxThreads, items.size()))
            .toList());
    if (failure.get() instanceof RuntimeException thrown) {
      throw thrown;
    }
    if (failure.get() instanceof Error thrown) {
      throw thrown;
    }
  }

  private static void joinAll(List<Thread> threads) {
    boolean interrupted = false;
    for (Thread thread : threads) {
      while (thread.isAlive()) {
        try {
          thread.join();
        } catch (InterruptedException e) {
          interrupted = true;
          threads.forEach(Thread::interrupt);
        }
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
