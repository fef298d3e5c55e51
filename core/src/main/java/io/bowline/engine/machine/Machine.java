// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.machine;

import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionHandler;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeoutException;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Clocks, random numbers, threads and waits of producers and consumers. {@link #REAL} is the
 * implementation for production. The simulation in the testkit has another one, in which a seed
 * decides everything, so that a run can be repeated step by step. Thread-safe.
 *
 * <p>Code that waits in another way stops such a simulation.
 */
public interface Machine {
  /** The system's clock, threads and random numbers. */
  Machine REAL = new RealMachine();

  /** Creates a steady clock that starts at the time of day. Keep it to measure a duration. */
  SteadyClock newClock();

  /** A thread-safe source of random numbers. */
  RandomGenerator random();

  /** Runs the work on a new thread. */
  void start(Runnable work, String threadName);

  /**
   * A pool of at most this many threads, which end after 30 s without work; its queue is unbounded.
   * It starts a thread only if none is idle, and runs no task in the trace of its submitter. If no
   * thread can be started, the task waits, and the start is retried.
   *
   * @param afterShutdown handles tasks that arrive after the shutdown
   */
  ThreadPoolExecutor pool(
      int maxThreads, ThreadFactory factory, RejectedExecutionHandler afterShutdown);

  /**
   * A timer with one thread, whose start is retried if it fails; nothing starts after its shutdown.
   *
   * @param keepsIdleThread whether the thread stays while no task is scheduled; otherwise it ends
   *     after 30 s
   */
  ScheduledExecutorService timer(ThreadFactory factory, boolean keepsIdleThread);

  /** Waits at most this long for an item; null if none came. */
  <T> @Nullable T poll(BlockingQueue<T> queue, Duration timeout) throws InterruptedException;

  /** Waits at most this long for a latch to open, and returns whether it did. */
  boolean await(CountDownLatch latch, Duration timeout) throws InterruptedException;

  /** Waits at most this long for a value. */
  <T> T get(CompletableFuture<T> future, Duration timeout)
      throws InterruptedException, ExecutionException, TimeoutException;

  /**
   * Waits for a value as long as it takes.
   *
   * @throws java.util.concurrent.CompletionException if it failed
   */
  <T> T join(CompletableFuture<T> future);
}
