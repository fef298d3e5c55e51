// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.engine.machine.TracingAgent;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates daemon threads, which do not keep the process alive, and has helpers for sleeping and
 * joining.
 */
public final class Threads {
  private static final Logger log = LoggerFactory.getLogger(Threads.class);
  private static final ThrottledLog THROTTLED_LOG = new ThrottledLog(log);

  private Threads() {}

  /** A daemon thread that is not started yet, and that no {@link TracingAgent} traces. */
  public static Thread newDaemon(String name, Runnable task) {
    Thread thread = new Thread(TracingAgent.suppressed(task), name);
    thread.setDaemon(true);
    return thread;
  }

  /** Creates daemon threads that all have this name. */
  public static ThreadFactory daemonFactory(String name) {
    return task -> newDaemon(name, task);
  }

  /** A pool of at most this many daemon threads, each of which ends after this idle time. */
  public static ExecutorService newPool(String name, int maxThreads, Duration idleTimeout) {
    ThreadPoolExecutor pool =
        Machine.REAL.pool(maxThreads, daemonFactory(name), new ThreadPoolExecutor.AbortPolicy());
    pool.setKeepAliveTime(idleTimeout.toNanos(), TimeUnit.NANOSECONDS);
    return pool;
  }

  /** A timer with at most this many daemon threads, each of which ends after this idle time. */
  public static ScheduledThreadPoolExecutor newTimer(
      String name, int maxThreads, Duration idleTimeout) {
    var timer = (ScheduledThreadPoolExecutor) Machine.REAL.timer(daemonFactory(name), false);
    timer.setCorePoolSize(maxThreads);
    timer.setKeepAliveTime(idleTimeout.toNanos(), TimeUnit.NANOSECONDS);
    return timer;
  }

  /**
   * Runs a task periodically, with a pause before the first run too. An exception does not end the
   * repetition.
   */
  public static Future<?> repeat(ScheduledExecutorService timer, Duration pause, Runnable task) {
    return repeat(timer, pause, pause, task);
  }

  /** Runs a task after a delay, and again after each pause, whatever it throws. */
  public static Future<?> repeat(
      ScheduledExecutorService timer, Duration initialDelay, Duration pause, Runnable task) {
    Runnable guarded =
        () -> {
          try {
            task.run();
          } catch (RuntimeException | Error failure) {
            logFailure(failure);
          }
        };
    return timer.scheduleWithFixedDelay(
        guarded, SteadyClock.nanos(initialDelay), SteadyClock.nanos(pause), TimeUnit.NANOSECONDS);
  }

  private static void logFailure(Throwable failure) {
    try {
      String thread = Thread.currentThread().getName();
      if (THROTTLED_LOG.allows(thread + failure.getClass().getName())) {
        log.error(
            "A periodic task of thread {} failed, and will run again" + ThrottledLog.NOTICE,
            thread,
            failure);
      }
    } catch (RuntimeException | Error _) {
      // Logging can fail too, such as when memory is short. The task must still run again.
    }
  }

  /** Runs a task on a new daemon thread, as soon as one can be started. */
  public static void runInBackground(String name, Runnable task) {
    newPool(name, 1, Duration.ofMillis(1)).execute(task);
  }

  /** Runs a task on a new daemon thread, and throws if none can be started. */
  public static Thread start(String name, Runnable task) {
    Thread thread = newDaemon(name, task);
    thread.start();
    return thread;
  }

  /**
   * Runs a check on a thread of its own, so that a server that hangs cannot hold up the caller. A
   * check that is too late runs on.
   *
   * @return its result; empty if it has none within this time, or has thrown, which is logged
   */
  public static <T> Optional<T> runCheckWithTimeout(
      String threadName, Duration timeout, Callable<Optional<T>> check) {
    CompletableFuture<Optional<T>> result = new CompletableFuture<>();
    Runnable task =
        () -> {
          try {
            result.complete(check.call());
          } catch (Exception failure) {
            log.debug("{} has no result", threadName, failure);
          }
        };
    join(start(threadName, task), timeout);
    return result.getNow(Optional.empty());
  }

  /** Sleeps for this time. Use it only to poll something that offers no signal to wait for. */
  public static void pause(Machine machine, Duration time) throws InterruptedException {
    var _ = machine.await(new CountDownLatch(1), time);
  }

  /**
   * Runs a step of cleaning up, although the thread is interrupted: pools and clients refuse such a
   * thread. If a new interrupt makes the step fail, it runs once more, so it must be idempotent.
   * The interrupt stays set.
   */
  public static void runDespiteInterrupt(Runnable step) {
    boolean interrupted = Thread.interrupted();
    try {
      step.run();
    } catch (RuntimeException failure) {
      if (!Thread.interrupted()) {
        throw failure;
      }
      interrupted = true;
      step.run();
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Whether the thread ends within this time. An interrupt ends the wait, and stays set. */
  public static boolean join(Thread thread, Duration timeout) {
    try {
      thread.join(Math.max(1, timeout.toMillis()));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    return !thread.isAlive();
  }

  /**
   * Waits for a pool that was shut down. Returns false after the timeout, or after an interrupt,
   * which stays set.
   */
  public static boolean awaitTermination(ExecutorService pool, long timeoutNanos) {
    try {
      return pool.awaitTermination(timeoutNanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
