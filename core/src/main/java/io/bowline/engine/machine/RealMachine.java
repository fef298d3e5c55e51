// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.machine;

import java.security.SecureRandom;
import java.time.Clock;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedTransferQueue;
import java.util.concurrent.RejectedExecutionHandler;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The system's real clock, threads and random numbers, as used in production. */
final class RealMachine implements Machine {
  /** Threads end when idle, so a producer that is never closed holds none for ever. */
  private static final int THREAD_IDLE_TIMEOUT_SECONDS = 30;

  private final SecureRandom random = new SecureRandom();

  @Override
  public SteadyClock newClock() {
    return new SteadyClock(Clock.systemUTC());
  }

  @Override
  public RandomGenerator random() {
    return random;
  }

  @Override
  public void start(Runnable work, String threadName) {
    new Thread(TracingAgent.suppressed(work), threadName).start();
  }

  @Override
  public ThreadPoolExecutor pool(
      int maxThreads, ThreadFactory factory, RejectedExecutionHandler afterShutdown) {
    return new IdleFirstThreadPool(
        maxThreads,
        THREAD_IDLE_TIMEOUT_SECONDS,
        new LinkedTransferQueue<>(),
        factory,
        afterShutdown);
  }

  @Override
  public ScheduledExecutorService timer(ThreadFactory factory, boolean keepsIdleThread) {
    ScheduledThreadPoolExecutor timer = new ThreadStartRetryingTimer(factory);
    timer.setKeepAliveTime(THREAD_IDLE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    timer.allowCoreThreadTimeOut(!keepsIdleThread);
    timer.setRemoveOnCancelPolicy(true);
    timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    timer.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
    return timer;
  }

  @Override
  public <T> @Nullable T poll(BlockingQueue<T> queue, Duration timeout)
      throws InterruptedException {
    return queue.poll(SteadyClock.nanos(timeout), TimeUnit.NANOSECONDS);
  }

  @Override
  public boolean await(CountDownLatch latch, Duration timeout) throws InterruptedException {
    return latch.await(SteadyClock.nanos(timeout), TimeUnit.NANOSECONDS);
  }

  @Override
  public <T> T get(CompletableFuture<T> future, Duration timeout)
      throws InterruptedException, ExecutionException, TimeoutException {
    return future.get(SteadyClock.nanos(timeout), TimeUnit.NANOSECONDS);
  }

  @Override
  public <T> T join(CompletableFuture<T> future) {
    return future.join();
  }
}
