// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionHandler;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.random.RandomGenerator;

/**
 * A machine without threads for a producer: its tasks and timers run in virtual time, on the test's
 * thread, when the test lets time pass. So every run is the same.
 */
final class SteppedMachine implements Machine {
  private final PriorityQueue<Task> tasks =
      new PriorityQueue<>(Comparator.comparingLong(Task::at).thenComparingLong(Task::order));
  private final Random random = new Random(1);
  private long now;
  private long planned;

  private record Task(long at, long order, Runnable work) {}

  long nanos() {
    return now;
  }

  void after(long nanos, Runnable work) {
    tasks.add(new Task(now + nanos, planned++, work));
  }

  /** Runs all that is due within this time. A task that waits lets time pass too. */
  void pass(Duration time) {
    long end = now + time.toNanos();
    while (!tasks.isEmpty() && tasks.element().at <= end) {
      Task task = tasks.remove();
      now = task.at;
      task.work.run();
    }
    now = Math.max(now, end);
  }

  @Override
  public SteadyClock newClock() {
    return new SteadyClock(Instant.EPOCH, this::nanos);
  }

  @Override
  public RandomGenerator random() {
    return random;
  }

  @Override
  public ThreadPoolExecutor pool(
      int threads, ThreadFactory factory, RejectedExecutionHandler late) {
    return new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>()) {
      @Override
      public void execute(Runnable work) {
        after(0, work);
      }
    };
  }

  @Override
  public ScheduledExecutorService timer(ThreadFactory factory, boolean lasting) {
    return new ScheduledThreadPoolExecutor(1) {
      @Override
      @SuppressWarnings("NullAway") // a producer cancels no timer
      public ScheduledFuture<?> schedule(Runnable work, long delay, TimeUnit unit) {
        after(unit.toNanos(delay), work);
        return null;
      }
    };
  }

  @Override
  public <T> T get(CompletableFuture<T> future, Duration longest)
      throws InterruptedException, ExecutionException, TimeoutException {
    long end = now + SteadyClock.nanos(longest);
    pass(Duration.ZERO);
    while (!future.isDone() && end - now > 0) {
      pass(Duration.ofMillis(1));
    }
    return future.get(0, TimeUnit.SECONDS);
  }

  @Override
  public void start(Runnable work, String threadName) {
    throw new UnsupportedOperationException();
  }

  @Override
  public <T> T poll(BlockingQueue<T> queue, Duration longest) {
    throw new UnsupportedOperationException();
  }

  @Override
  public boolean await(CountDownLatch latch, Duration longest) {
    pass(longest);
    return latch.getCount() == 0;
  }

  @Override
  public <T> T join(CompletableFuture<T> future) {
    throw new UnsupportedOperationException();
  }
}
