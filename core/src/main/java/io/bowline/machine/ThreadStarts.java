// SPDX-License-Identifier: Apache-2.0
package io.bowline.machine;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the threads of a pool whose tasks are queued, and repeats a start that has failed, as at
 * the process's limit of threads. Thread-safe.
 */
final class ThreadStarts {
  private static final Logger log = LoggerFactory.getLogger(ThreadStarts.class);

  /** Runs a task after 100 ms on the JDK's own timer thread, so that Bowline keeps none for it. */
  private static final Executor LATER =
      CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS, Runnable::run);

  private static final long WARNED_EVERY = TimeUnit.MINUTES.toNanos(1);

  private static volatile boolean timerRuns;
  private static volatile long warnAt = System.nanoTime();

  private final ThreadPoolExecutor pool;
  private final AtomicBoolean retrying = new AtomicBoolean();

  ThreadStarts(ThreadPoolExecutor pool) {
    this.pool = pool;
    startTimer();
  }

  /**
   * Starts the JDK's timer thread early. The JDK would start it at its first use, when the process
   * may be out of threads.
   */
  private static void startTimer() {
    if (!timerRuns) {
      withLoader(null, () -> timerRuns = schedule(() -> {})); // the thread outlives the application
    }
  }

  /** The pool replaces a thread that a task has ended by an exception, which can fail too. */
  ThreadFactory guard(ThreadFactory factory) {
    return worker ->
        factory.newThread(
            () -> {
              try {
                worker.run();
              } catch (OutOfMemoryError noThread) {
                retryLater();
                throw noThread;
              }
            });
  }

  /** Starts one more thread, unless the pool has its full size. */
  void start() {
    try {
      pool.prestartCoreThread();
    } catch (OutOfMemoryError noThread) {
      failed(noThread);
    }
  }

  /** A thread could not be started for a task that is queued. Never throws. */
  void failed(OutOfMemoryError noThread) {
    retryLater();
    try {
      if (System.nanoTime() - warnAt >= 0) {
        warnAt = System.nanoTime() + WARNED_EVERY;
        log.warn(
            "A thread could not be started. Its task waits for another thread, and the start is"
                + " retried. Allow the process more threads or memory. Logged at most once a"
                + " minute",
            noThread);
      }
    } catch (RuntimeException | Error notLogged) {
      // The task is queued, so its submitter must not see a failure.
    }
  }

  private void retryLater() {
    if (retrying.compareAndSet(false, true)) {
      ClassLoader inherited = Thread.currentThread().getContextClassLoader();
      if (!schedule(() -> withLoader(inherited, this::retry))) {
        retrying.set(false); // the next task tries again
      }
    }
  }

  private void retry() {
    retrying.set(false);
    int missing = Math.min(pool.getQueue().size(), pool.getCorePoolSize() - pool.getPoolSize());
    for (int i = 0; i < missing && !retrying.get(); i++) {
      start();
    }
  }

  private static boolean schedule(Runnable task) {
    try {
      LATER.execute(task);
      return true;
    } catch (OutOfMemoryError scarce) {
      return false;
    }
  }

  private static void withLoader(@Nullable ClassLoader loader, Runnable task) {
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    thread.setContextClassLoader(loader);
    try {
      task.run();
    } finally {
      thread.setContextClassLoader(before);
    }
  }
}
