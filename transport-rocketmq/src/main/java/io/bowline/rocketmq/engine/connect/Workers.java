// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import io.bowline.engine.Threads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** The threads that all parts of a transport share. They end when they are idle. Thread-safe. */
public final class Workers {
  private static final Duration IDLE = Duration.ofSeconds(10);

  /** Runs the callbacks of answers and timers, which never wait. */
  public final Executor callbacks =
      Threads.pool(
          "bowline-rocketmq-callback",
          Math.max(2, Runtime.getRuntime().availableProcessors()),
          IDLE);

  /**
   * Runs tasks that wait. Its threads are bounded by its users: each topic, group and watch has one
   * at a time.
   */
  public final Executor blocking = Threads.pool("bowline-rocketmq-lookup", Integer.MAX_VALUE, IDLE);

  /** Runs a task that never waits, after a delay. */
  public void after(Duration delay, Runnable task) {
    CompletableFuture.delayedExecutor(delay.toNanos(), TimeUnit.NANOSECONDS, callbacks)
        .execute(task);
  }

  /** An executor that passes its tasks to {@link #blocking} after a delay. */
  public Executor blockingAfter(long nanos) {
    return CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS, blocking);
  }
}
