// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import io.bowline.machine.Machine;
import io.bowline.machine.TracingAgent;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Creates daemon threads, which do not keep the process alive, and waits. */
public final class Threads {
  private Threads() {}

  /** A daemon thread that is not started yet, and that no {@link TracingAgent} traces. */
  public static Thread daemon(String name, Runnable task) {
    Thread thread = new Thread(TracingAgent.suppressed(task), name);
    thread.setDaemon(true);
    return thread;
  }

  /** Creates daemon threads that all have this name. */
  public static ThreadFactory daemons(String name) {
    return task -> daemon(name, task);
  }

  /** A pool of at most this many daemon threads, each of which ends after this idle time. */
  public static ExecutorService pool(String name, int threads, Duration idle) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            idle.toNanos(),
            TimeUnit.NANOSECONDS,
            new LinkedBlockingQueue<>(),
            daemons(name));
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  /**
   * Runs tasks even if the pool cannot start a thread, as at the process's limit: on a thread that
   * it has, or else on the caller's.
   */
  public static Executor withFallback(ThreadPoolExecutor pool) {
    return task -> {
      try {
        pool.execute(task);
      } catch (OutOfMemoryError noThread) {
        pool.getQueue().add(task);
        if (pool.getPoolSize() == 0 && pool.remove(task)) {
          task.run();
        }
      }
    };
  }

  /** Runs a task on a new daemon thread. */
  public static Thread start(String name, Runnable task) {
    Thread thread = daemon(name, task);
    thread.start();
    return thread;
  }

  /** Waits this long. Only for what has no signal to wait for, and must be asked for again. */
  public static void pause(Machine machine, Duration time) throws InterruptedException {
    var unused = machine.await(new CountDownLatch(1), time);
  }

  /** Whether the thread ends within this time. An interrupt ends the wait, and stays set. */
  public static boolean join(Thread thread, Duration longest) {
    try {
      thread.join(Math.max(1, longest.toMillis()));
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
    return !thread.isAlive();
  }
}
