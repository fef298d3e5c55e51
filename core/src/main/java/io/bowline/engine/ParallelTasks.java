// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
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

  /** How many requests the step on this thread may make at a time. */
  private static final ThreadLocal<IntSupplier> REQUEST_SHARE = new ThreadLocal<>();

  private ParallelTasks() {}

  /**
   * Makes a request for each item, at most eight at a time. Steps that call this method in turn
   * share that limit, since on RabbitMQ each request takes a channel. A step that outlasts the
   * others gets their shares.
   */
  public static <T> void runConcurrently(List<T> items, Consumer<T> request) {
    IntSupplier share = REQUEST_SHARE.get();
    runConcurrently(items, share == null ? MAX_REQUEST_THREADS : share.getAsInt(), request);
  }

  /** As {@link #runConcurrently(List, Consumer)}, with another limit. */
  public static <T> void runConcurrently(List<T> items, int maxThreads, Consumer<T> request) {
    int threads = Math.min(maxThreads, items.size());
    if (threads <= 1) {
      items.forEach(request);
      return;
    }
    AtomicInteger unfinished = new AtomicInteger(items.size());
    runConcurrently(
        "bowline-request",
        threads,
        items,
        one -> {
          REQUEST_SHARE.set(() -> maxThreads / Math.min(threads, unfinished.get()));
          request.accept(one);
          unfinished.decrementAndGet();
        });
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
   * Returns when no step runs any more. After a failure no further step begins, and the failure of
   * the earliest item is thrown. An interrupt is passed on to the steps.
   */
  private static <T> void runConcurrently(
      String threadName, int maxThreads, List<T> items, Consumer<T> step) {
    if (items.size() <= 1) {
      items.forEach(step);
      return;
    }
    List<T> all = List.copyOf(items);
    AtomicInteger nextIndex = new AtomicInteger();
    NavigableMap<Integer, Throwable> failuresByIndex = new ConcurrentSkipListMap<>();
    Runnable work =
        () -> {
          for (int i = nextIndex.getAndIncrement();
              i < all.size();
              i = nextIndex.getAndIncrement()) {
            try {
              step.accept(all.get(i));
            } catch (RuntimeException | Error e) {
              nextIndex.set(all.size());
              failuresByIndex.put(i, e);
            }
          }
        };
    joinAll(
        Stream.generate(() -> Threads.start(threadName, work))
            .limit(Math.min(maxThreads, items.size()))
            .toList());
    Throwable failure = failuresByIndex.isEmpty() ? null : failuresByIndex.firstEntry().getValue();
    if (failure instanceof RuntimeException thrown) {
      throw thrown;
    }
    if (failure instanceof Error thrown) {
      throw thrown;
    }
  }

  private static void joinAll(List<Thread> threads) {
    boolean interrupted = false;
    for (Thread thread : threads) {
      while (thread.isAlive()) {
        try {
          thread.join();
        } catch (InterruptedException _) {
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
