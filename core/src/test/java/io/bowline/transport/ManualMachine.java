// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * This machine with a clock that is stopped until the test moves it: so no timeout is over too
 * early, however slow the machine is. Its timers go by real time. Thread-safe.
 */
public final class ManualMachine implements Machine {
  private static final Instant START = Instant.parse("2026-11-22T00:00:00Z");

  private final AtomicLong nanos = new AtomicLong();
  private final AtomicLong polledUntil = new AtomicLong();

  /** Moves the clock. */
  public void advance(Duration time) {
    nanos.addAndGet(time.toNanos());
  }

  /** Moves the clock in steps of a second until this holds. */
  public void runUntil(String what, BooleanSupplier holds) {
    Await.until(
        what,
        () -> {
          advance(Duration.ofSeconds(1));
          return holds.getAsBoolean();
        });
  }

  /** Runs something that waits by this clock, such as closing a consumer, while the clock runs. */
  public void runUntilDone(Runnable waiting) {
    CompletableFuture<Void> done =
        CompletableFuture.runAsync(waiting, task -> start(task, "waits-by-the-clock"));
    runUntil("it is done", done::isDone);
    done.join();
  }

  /** Whether a thread waits in {@link #poll}, and the clock has to continue before it returns. */
  public boolean isPolling() {
    return polledUntil.get() > nanos.get();
  }

  @Override
  public SteadyClock newClock() {
    return new SteadyClock(START, nanos::get);
  }

  @Override
  public RandomGenerator random() {
    return REAL.random();
  }

  @Override
  public void start(Runnable work, String threadName) {
    REAL.start(work, threadName);
  }

  @Override
  public ThreadPoolExecutor pool(
      int threads, ThreadFactory factory, RejectedExecutionHandler late) {
    return REAL.pool(threads, factory, late);
  }

  @Override
  public ScheduledExecutorService timer(ThreadFactory factory, boolean lasting) {
    return REAL.timer(factory, lasting);
  }

  @Override
  public <T> @Nullable T poll(BlockingQueue<T> queue, Duration longest)
      throws InterruptedException {
    long end = nanos.get() + SteadyClock.nanos(longest);
    polledUntil.set(end);
    T item = queue.poll();
    while (item == null && nanos.get() < end) {
      item = queue.poll(1, TimeUnit.MILLISECONDS);
    }
    polledUntil.set(0);
    return item;
  }

  @Override
  public boolean await(CountDownLatch latch, Duration longest) throws InterruptedException {
    long end = nanos.get() + SteadyClock.nanos(longest);
    boolean open = latch.getCount() == 0;
    while (!open && nanos.get() < end) {
      open = latch.await(1, TimeUnit.MILLISECONDS);
    }
    return open;
  }

  @Override
  public <T> T get(CompletableFuture<T> future, Duration longest)
      throws InterruptedException, ExecutionException, TimeoutException {
    long end = nanos.get() + SteadyClock.nanos(longest);
    while (true) {
      try {
        return future.get(1, TimeUnit.MILLISECONDS);
      } catch (TimeoutException notYet) {
        if (nanos.get() >= end) {
          throw notYet;
        }
      }
    }
  }

  @Override
  public <T> T join(CompletableFuture<T> future) {
    return REAL.join(future);
  }
}
