// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.machine;

import io.bowline.engine.ThrottledLog;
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
final class RetryingThreadStarter {
  private static final Logger log = LoggerFactory.getLogger(RetryingThreadStarter.class);

  /** Runs a task after 100 ms on the JDK's own timer thread, so that Bowline keeps none for it. */
  private static final Executor DELAYED_EXECUTOR =
      CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS, Runnable::run);

  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static volatile boolean jdkTimerStarted;
  private static volatile long nextWarningNanos = System.nanoTime();

  private final ThreadPoolExecutor pool;
  private final AtomicBoolean retryScheduled = new AtomicBoolean();

  RetryingThreadStarter(ThreadPoolExecutor pool) {
    this.pool = pool;
    prestartJdkTimer();
  }

  /**
   * Starts the JDK's timer thread early. The JDK would start it at its first use, when the process
   * may be out of threads.
   */
  private static void prestartJdkTimer() {
    if (!jdkTimerStarted) {
      // The thread outlives the application.
      runWithClassLoader(null, () -> jdkTimerStarted = trySchedule(() -> {}));
    }
  }

  /**
   * Wraps a factory so that a thread start is also retried when the pool fails to replace a thread
   * that died of an exception.
   */
  ThreadFactory withStartRetry(ThreadFactory factory) {
    return worker ->
        factory.newThread(() -> {
          try {
            worker.run();
          } catch (OutOfMemoryError noThread) {
            retryLater();
            throw noThread;
          }
        });
  }

  /** Starts one more thread, unless the pool has its full size. */
  void startThread() {
    try {
      pool.prestartCoreThread();
    } catch (OutOfMemoryError noThread) {
      onStartFailed(noThread);
    }
  }

  /** A thread could not be started for a task that is queued. Never throws. */
  void onStartFailed(OutOfMemoryError noThread) {
    retryLater();
    try {
      if (System.nanoTime() - nextWarningNanos >= 0) {
        nextWarningNanos = System.nanoTime() + WARNING_INTERVAL_NANOS;
        log.warn(
            "A thread could not be started. Its task waits for another thread, and the start is"
                + " retried. Allow the process more threads or memory"
                + ThrottledLog.NOTICE,
            noThread);
      }
    } catch (RuntimeException | Error _) {
      // The task is queued, so its submitter must not see a failure.
    }
  }

  private void retryLater() {
    if (retryScheduled.compareAndSet(false, true)) {
      ClassLoader inherited = Thread.currentThread().getContextClassLoader();
      if (!trySchedule(() -> runWithClassLoader(inherited, this::startMissingThreads))) {
        retryScheduled.set(false); // the next task tries again
      }
    }
  }

  private void startMissingThreads() {
    retryScheduled.set(false);
    int missing = Math.min(pool.getQueue().size(), pool.getCorePoolSize() - pool.getPoolSize());
    for (int i = 0; i < missing && !retryScheduled.get(); i++) {
      startThread();
    }
  }

  private static boolean trySchedule(Runnable task) {
    try {
      DELAYED_EXECUTOR.execute(task);
      return true;
    } catch (OutOfMemoryError _) {
      return false;
    }
  }

  private static void runWithClassLoader(@Nullable ClassLoader loader, Runnable task) {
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
