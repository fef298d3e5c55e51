// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import io.bowline.engine.Threads;
import io.bowline.engine.machine.Machine;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** One consumer's tasks on the timer that all consumers share. They must not block. Thread-safe. */
final class ConsumerTimer {
  private static final ScheduledExecutorService SHARED_TIMER =
      Machine.REAL.timer(ConsumerTimer::newTimerThread, false);

  private final ScheduledExecutorService timer;

  /**
   * The context class loader with which tasks run, so that the threads that they start inherit it.
   */
  private final @Nullable ClassLoader contextClassLoader =
      Thread.currentThread().getContextClassLoader();

  /**
   * The tasks that are still to run, so that a stop can cancel them and release what they refer to.
   */
  private final Map<Runnable, Future<?>> scheduledTasks = new HashMap<>();

  private boolean stopped;

  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  ConsumerTimer(Machine machine) {
    this.timer =
        machine == Machine.REAL
            ? SHARED_TIMER
            : machine.timer(ConsumerTimer::newTimerThread, false);
  }

  /**
   * Creates the timer's thread. It outlives the consumer that starts it, so it inherits none of
   * that consumer's context.
   */
  private static Thread newTimerThread(Runnable task) {
    Thread thread = new Thread(null, task, "bowline-timer", 0, false);
    thread.setContextClassLoader(ConsumerTimer.class.getClassLoader());
    thread.setDaemon(true);
    return thread;
  }

  synchronized void runAfter(long delayNanos, Runnable task) {
    Runnable once =
        new Runnable() {
          @Override
          public void run() {
            forgetTask(this);
            runWithContextClassLoader(task);
          }
        };
    if (!stopped) {
      scheduledTasks.put(once, timer.schedule(once, delayNanos, TimeUnit.NANOSECONDS));
    }
  }

  private synchronized void forgetTask(Runnable task) {
    scheduledTasks.remove(task);
  }

  synchronized void runPeriodically(Duration period, Runnable task) {
    if (!stopped) {
      scheduledTasks.put(
          task, Threads.repeat(timer, period, () -> runWithContextClassLoader(task)));
    }
  }

  private void runWithContextClassLoader(Runnable task) {
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    thread.setContextClassLoader(contextClassLoader);
    try {
      task.run();
    } finally {
      thread.setContextClassLoader(before);
    }
  }

  /** Cancels all tasks, and ignores later ones. */
  synchronized void stop() {
    stopped = true;
    scheduledTasks.values().forEach(task -> task.cancel(false));
    scheduledTasks.clear();
  }
}
