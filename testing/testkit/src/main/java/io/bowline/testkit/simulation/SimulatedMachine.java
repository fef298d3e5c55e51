// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionHandler;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** A process of the simulated system, from its start to its end or crash. */
final class SimulatedMachine implements Machine {
  /** The start of the simulated time, an arbitrary instant. */
  private static final Instant START_INSTANT = Instant.parse("2026-01-01T00:00:00Z");

  private static final Duration FOR_EVER = Duration.ofDays(365);

  final String name;
  private final VirtualTimeScheduler time;
  private final Consumer<Throwable> failureListener;
  boolean alive = true;

  SimulatedMachine(String name, VirtualTimeScheduler time, Consumer<Throwable> failureListener) {
    this.name = name;
    this.time = time;
    this.failureListener = failureListener;
  }

  /** A thread ended with an unexpected exception. */
  void onThreadFailed(Throwable failure) {
    failureListener.accept(failure);
  }

  /**
   * Ends the calling thread if this machine has crashed, so that a crashed process has no further
   * effect.
   */
  void throwIfCrashed() {
    if (!alive) {
      throw new Fiber.Crash();
    }
  }

  VirtualTimeScheduler time() {
    return time;
  }

  /** Suspends the calling fiber for this span of virtual time. */
  void sleepInVirtualTime(Duration duration) {
    time.await(() -> false, duration);
  }

  @Override
  public SteadyClock newClock() {
    return new SteadyClock(START_INSTANT.plusNanos(time.nowNanos()), time::nowNanos);
  }

  @Override
  public RandomGenerator random() {
    return time.random();
  }

  @Override
  public void start(Runnable work, String threadName) {
    time.startFiber(this, work);
  }

  @Override
  public ThreadPoolExecutor pool(
      int threads, ThreadFactory factory, RejectedExecutionHandler afterShutdownPolicy) {
    return new SimulatedThreadPool(this, threads, afterShutdownPolicy);
  }

  @Override
  public ScheduledExecutorService timer(ThreadFactory factory, boolean lasting) {
    return new SimulatedTimer(this);
  }

  @Override
  public <T> @Nullable T poll(BlockingQueue<T> queue, Duration timeout) {
    time.await(() -> !queue.isEmpty(), timeout);
    return queue.poll();
  }

  @Override
  public boolean await(CountDownLatch latch, Duration timeout) {
    return time.await(() -> latch.getCount() == 0, timeout);
  }

  @Override
  public <T> T get(CompletableFuture<T> future, Duration timeout)
      throws InterruptedException, ExecutionException, TimeoutException {
    if (!time.await(future::isDone, timeout)) {
      throw new TimeoutException();
    }
    return future.get();
  }

  @Override
  public <T> T join(CompletableFuture<T> future) {
    time.await(future::isDone, FOR_EVER);
    return future.join();
  }

  @Override
  public String toString() {
    return name;
  }
}
