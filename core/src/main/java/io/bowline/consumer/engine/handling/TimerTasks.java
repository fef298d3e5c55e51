// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.handling;

import io.bowline.engine.Threads;
import io.bowline.machine.Machine;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** One consumer's tasks on the timer that all consumers share. They must not block. Thread-safe. */
final class TimerTasks {
  private static final ScheduledExecutorService SHARED =
      Machine.REAL.timer(TimerTasks::thread, false);

  private final ScheduledExecutorService timer;

  /**
   * The context class loader with which tasks run, so that the threads that they start inherit it.
   */
  private final @Nullable ClassLoader loader = Thread.currentThread().getContextClassLoader();

  /**
   * The tasks that are still to run, so that a stop can cancel them and release what they refer to.
   */
  private final Map<Runnable, Future<?>> scheduled = new HashMap<>();

  private boolean stopped;

  TimerTasks(Machine machine) {
    this.timer = machine == Machine.REAL ? SHARED : machine.timer(TimerTasks::thread, false);
  }

  /**
   * Creates the timer's thread. It outlives the consumer that starts it, so it inherits none of
   * that consumer's context.
   */
  private static Thread thread(Runnable task) {
    Thread thread = new Thread(null, task, "bowline-timer", 0, false);
    thread.setContextClassLoader(TimerTasks.class.getClassLoader());
    thread.setDaemon(true);
    return thread;
  }

  synchronized void after(long nanos, Runnable task) {
    Runnable once =
        new Runnable() {
          @Override
          public void run() {
            forget(this);
            withLoader(task);
          }
        };
    if (!stopped) {
      scheduled.put(once, timer.schedule(once, nanos, TimeUnit.NANOSECONDS));
    }
  }

  private synchronized void forget(Runnable task) {
    scheduled.remove(task);
  }

  synchronized void every(Duration period, Runnable task) {
    if (!stopped) {
      scheduled.put(task, Threads.repeat(timer, period, () -> withLoader(task)));
    }
  }

  private void withLoader(Runnable task) {
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    thread.setContextClassLoader(loader);
    try {
      task.run();
    } finally {
      thread.setContextClassLoader(before);
    }
  }

  /** Cancels all tasks, and ignores later ones. */
  synchronized void stop() {
    stopped = true;
    scheduled.values().forEach(task -> task.cancel(false));
    scheduled.clear();
  }
}
