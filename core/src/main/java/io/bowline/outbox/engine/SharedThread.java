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
 * has waited for {@link #LONGEST_WAIT}. New tasks then go straight to theirs, until the thread is
 * free again. Thread-safe.
 */
final class SharedThread {
  static final Duration LONGEST_WAIT = Duration.ofMillis(5);

  private record Task(Runnable work, Executor fallback, long movesAt) {}

  private final Executor pool;
  private final ObjLongConsumer<Runnable> timer;
  private final LongSupplier nanos;
  private final Queue<Task> waiting = new ArrayDeque<>();
  private boolean collecting;
  private boolean running;
  private boolean blocked;
  private boolean checkScheduled;

  /**
   * @param pool lends the thread
   * @param timer runs a task after so many nanoseconds
   */
  SharedThread(Executor pool, ObjLongConsumer<Runnable> timer, LongSupplier nanos) {
    this.pool = pool;
    this.timer = timer;
    this.nanos = nanos;
  }

  /** An executor for tasks that move to this pool if the shared thread is blocked. */
  Executor withFallback(Executor fallback) {
    return work -> {
      if (enqueue(work, fallback)) {
        startIfIdle();
      } else {
        fallback.execute(work);
      }
    };
  }

  /** Runs an action at once, and starts the tasks that it adds only afterwards. For one thread. */
  void collectTasksOf(Runnable action) {
    setCollecting(true);
    try {
      action.run();
    } finally {
      setCollecting(false);
      startIfIdle();
    }
  }

  private synchronized void setCollecting(boolean value) {
    collecting = value;
  }

  private synchronized boolean enqueue(Runnable work, Executor fallback) {
    if (blocked) {
      return false;
    }
    waiting.add(new Task(work, fallback, nanos.getAsLong() + LONGEST_WAIT.toNanos()));
    if (!checkScheduled && (running || waiting.size() > 1)) {
      timer.accept(this::moveOverdueTasks, LONGEST_WAIT.toNanos());
      checkScheduled = true;
    }
    return true;
  }

  private void startIfIdle() {
    if (markRunningIfIdle()) {
      pool.execute(this::runTasks);
    }
  }

  private synchronized boolean markRunningIfIdle() {
    boolean starts = !running && !collecting && !waiting.isEmpty();
    running |= starts;
    return starts;
  }

  private void runTasks() {
    try {
      for (Task task = takeNext(); task != null; task = takeNext()) {
        task.work.run();
      }
    } catch (RuntimeException | Error failure) {
      pool.execute(this::runTasks);
      throw failure;
    }
  }

  private synchronized @Nullable Task takeNext() {
    blocked = false;
    running = !waiting.isEmpty();
    return waiting.poll();
  }

  private void moveOverdueTasks() {
    takeAllIfOverdue().forEach(task -> task.fallback.execute(task.work));
  }

  private synchronized List<Task> takeAllIfOverdue() {
    checkScheduled = false;
    Task first = waiting.peek();
    if (first == null) {
      return List.of();
    }
    long left = first.movesAt - nanos.getAsLong();
    if (left > 0) {
      timer.accept(this::moveOverdueTasks, left);
      checkScheduled = true;
      return List.of();
    }
    List<Task> all = List.copyOf(waiting);
    waiting.clear();
    blocked = running;
    return all;
  }
}
