// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs short tasks one after the other on one thread of a pool, so that the rows of a read reach
 * the broker's client together, and wake one thread instead of one for each lane and destination.
 *
 * <p>Any task may block after all. So each has a fallback pool, to which it moves when the queue
 * has waited for {@link #MAX_WAIT_BEFORE_FALLBACK}. New tasks then go straight to theirs, until the
 * thread is free again. Thread-safe.
 */
final class SharedThreadExecutor {
  static final Duration MAX_WAIT_BEFORE_FALLBACK = Duration.ofMillis(5);

  private record QueuedTask(Runnable work, Executor fallback, long fallbackAtNanos) {}

  private final Executor pool;
  private final ObjLongConsumer<Runnable> timer;
  private final LongSupplier nanoClock;
  private final Queue<QueuedTask> queuedTasks = new ArrayDeque<>();
  private boolean deferringTasks;
  private boolean running;
  private boolean blockedByLongTask;
  private boolean overdueCheckScheduled;

  /**
   * @param pool lends the thread
   * @param timer runs a task after so many nanoseconds
   */
  SharedThreadExecutor(Executor pool, ObjLongConsumer<Runnable> timer, LongSupplier nanoClock) {
    this.pool = pool;
    this.timer = timer;
    this.nanoClock = nanoClock;
  }

  /** An executor for tasks that move to this pool if the shared thread is blocked. */
  Executor withFallback(Executor fallback) {
    return work -> {
      if (enqueueUnlessBlocked(work, fallback)) {
        startIfIdle();
      } else {
        fallback.execute(work);
      }
    };
  }

  /** Runs an action at once, and starts the tasks that it adds only afterwards. For one thread. */
  void runDeferringNewTasks(Runnable action) {
    setDeferringTasks(true);
    try {
      action.run();
    } finally {
      setDeferringTasks(false);
      startIfIdle();
    }
  }

  private synchronized void setDeferringTasks(boolean value) {
    deferringTasks = value;
  }

  private synchronized boolean enqueueUnlessBlocked(Runnable work, Executor fallback) {
    if (blockedByLongTask) {
      return false;
    }
    queuedTasks.add(
        new QueuedTask(work, fallback, nanoClock.getAsLong() + MAX_WAIT_BEFORE_FALLBACK.toNanos()));
    if (!overdueCheckScheduled && (running || queuedTasks.size() > 1)) {
      timer.accept(this::moveOverdueTasksToFallback, MAX_WAIT_BEFORE_FALLBACK.toNanos());
      overdueCheckScheduled = true;
    }
    return true;
  }

  private void startIfIdle() {
    if (markRunningIfIdle()) {
      pool.execute(this::runTasks);
    }
  }

  private synchronized boolean markRunningIfIdle() {
    boolean starts = !running && !deferringTasks && !queuedTasks.isEmpty();
    running |= starts;
    return starts;
  }

  private void runTasks() {
    try {
      for (QueuedTask task = takeNext(); task != null; task = takeNext()) {
        task.work.run();
      }
    } catch (RuntimeException | Error failure) {
      pool.execute(this::runTasks);
      throw failure;
    }
  }

  private synchronized @Nullable QueuedTask takeNext() {
    blockedByLongTask = false;
    running = !queuedTasks.isEmpty();
    return queuedTasks.poll();
  }

  private void moveOverdueTasksToFallback() {
    takeAllIfOverdue().forEach(task -> task.fallback.execute(task.work));
  }

  private synchronized List<QueuedTask> takeAllIfOverdue() {
    overdueCheckScheduled = false;
    QueuedTask first = queuedTasks.peek();
    if (first == null) {
      return List.of();
    }
    long left = first.fallbackAtNanos - nanoClock.getAsLong();
    if (left > 0) {
      timer.accept(this::moveOverdueTasksToFallback, left);
      overdueCheckScheduled = true;
      return List.of();
    }
    List<QueuedTask> all = List.copyOf(queuedTasks);
    queuedTasks.clear();
    blockedByLongTask = running;
    return all;
  }
}
