// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import io.bowline.engine.Threads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** The threads that all parts of a transport share. They end when they are idle. Thread-safe. */
public final class RocketExecutors {
  private static final Duration THREAD_IDLE_TIMEOUT = Duration.ofSeconds(10);

  /** Runs the callbacks of answers and timers, which never wait. */
  public final Executor callbackExecutor =
      Threads.newPool(
          "bowline-rocketmq-callback",
          Math.max(2, Runtime.getRuntime().availableProcessors()),
          THREAD_IDLE_TIMEOUT);

  /**
   * Runs blocking tasks. The pool has no limit of its own, since each topic, group and background
   * check runs only one task at a time.
   */
  public final Executor blockingExecutor =
      Threads.newPool("bowline-rocketmq-lookup", Integer.MAX_VALUE, THREAD_IDLE_TIMEOUT);

  /** Runs a task that never waits, after a delay. */
  public void runAfter(Duration delay, Runnable task) {
    CompletableFuture.delayedExecutor(delay.toNanos(), TimeUnit.NANOSECONDS, callbackExecutor)
        .execute(task);
  }

  /** An executor that passes its tasks to {@link #blockingExecutor} after a delay. */
  public Executor delayedBlockingExecutor(long delayNanos) {
    return CompletableFuture.delayedExecutor(delayNanos, TimeUnit.NANOSECONDS, blockingExecutor);
  }
}
