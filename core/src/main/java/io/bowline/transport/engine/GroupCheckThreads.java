// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.engine.Threads;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The threads on which the consumers of one connection check their groups. They share them, so that
 * many consumers take few connections of a database. A thread starts with its first task, and ends
 * when it has none. Thread-safe.
 */
public final class GroupCheckThreads implements AutoCloseable {
  /** The most checks of one kind at a time. Each takes a connection, and memory for its ids. */
  private static final int MAX_THREADS = 4;

  /** A step of a reconciliation that takes longer gets a thread for itself: 5 seconds. */
  private static final Duration LONG_STEP = Duration.ofSeconds(5);

  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(1);

  private final ScheduledExecutorService groupRecords =
      Threads.newTimer("bowline-group-record", 1, IDLE_TIMEOUT);
  private final ScheduledExecutorService releaseChecks =
      Threads.newTimer("bowline-release-check", 1, Duration.ofMillis(20));
  private final ScheduledExecutorService watermarks =
      Threads.newTimer("bowline-watermarks", MAX_THREADS, IDLE_TIMEOUT);
  private final ScheduledThreadPoolExecutor reconciliations =
      Threads.newTimer("bowline-reconcile", 1, IDLE_TIMEOUT);
  private final ScheduledExecutorService watchdog =
      Threads.newTimer("bowline-reconcile-watchdog", 1, IDLE_TIMEOUT);

  /** Guarded by this. */
  private int longSteps;

  GroupCheckThreads() {}

  /** One thread, for recording groups beside their inboxes. */
  public ScheduledExecutorService groupRecords() {
    return groupRecords;
  }

  /** One thread, for finding what an earlier release has left in a store. */
  public Executor releaseChecks() {
    return releaseChecks;
  }

  /** A few threads for comparing watermarks, since joining a group takes seconds. */
  public ScheduledExecutorService watermarks() {
    return watermarks;
  }

  /** Runs a step of a reconciliation after a delay. All short steps share one thread. */
  public Future<?> scheduleReconciliation(Runnable step, Duration delay) {
    return reconciliations.schedule(
        () -> runWatched(step), delay.toMillis(), TimeUnit.MILLISECONDS);
  }

  private void runWatched(Runnable step) {
    CompletableFuture<Boolean> isLong = new CompletableFuture<>();
    Future<?> watch =
        watchdog.schedule(
            () -> {
              if (isLong.complete(true)) {
                countLongSteps(1);
              }
            },
            LONG_STEP.toMillis(),
            TimeUnit.MILLISECONDS);
    try {
      step.run();
    } finally {
      watch.cancel(false);
      if (!isLong.complete(false)) {
        countLongSteps(-1);
      }
    }
  }

  private synchronized void countLongSteps(int change) {
    longSteps += change;
    reconciliations.setCorePoolSize(Math.clamp(1L + longSteps, 1, MAX_THREADS));
  }

  /** Drops the scheduled tasks, and ignores later ones. It does not wait for a running task. */
  @Override
  public void close() {
    List.of(groupRecords, releaseChecks, watermarks, reconciliations, watchdog)
        .forEach(ScheduledExecutorService::shutdown);
  }
}
