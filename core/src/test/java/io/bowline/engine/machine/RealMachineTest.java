// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.bowline.engine.Threads;
import io.bowline.transport.Await;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TransferQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RealMachineTest {
  private final AtomicInteger refusals = new AtomicInteger(3);
  private final AtomicInteger runs = new AtomicInteger();

  /** A thread whose start fails while refusals are left. */
  private Thread limited(Runnable work) {
    return new Thread(work) {
      @Override
      public synchronized void start() {
        if (refusals.getAndDecrement() > 0) {
          throw new OutOfMemoryError("unable to create native thread");
        }
        super.start();
      }
    };
  }

  @Test
  void aPoolWithoutThreadsRunsATaskOnceWhenAThreadCanBeStartedAgain() {
    ThreadPoolExecutor pool =
        Machine.REAL.pool(1, this::limited, new ThreadPoolExecutor.AbortPolicy());
    pool.execute(runs::incrementAndGet);
    pool.shutdown();
    Await.until("the pool has ended", pool::isTerminated);
    assertEquals(1, runs.get());
  }

  @Test
  void aTimerRunsATaskWhenAThreadCanBeStartedAgain() {
    ScheduledExecutorService timer = Machine.REAL.timer(this::limited, false);
    Runnable task = runs::incrementAndGet;
    Future<?> scheduled = timer.schedule(task, 1, TimeUnit.MILLISECONDS);
    Await.until("it has run", scheduled::isDone);
    assertEquals(1, runs.get());
    timer.shutdown();
  }

  @Test
  void aRepeatedTaskRunsAgainAfterAnError() {
    ScheduledExecutorService timer = Machine.REAL.timer(this::limited, false);
    Runnable failing =
        () -> {
          throw new StackOverflowError("run " + runs.incrementAndGet());
        };
    Future<?> repeated = Threads.repeat(timer, Duration.ofMillis(1), failing);
    Await.until("it has run three times", () -> runs.get() >= 3);
    assertFalse(repeated.isDone());
    timer.shutdown();
  }

  @Test
  void aPoolUsesAnIdleThreadBeforeItStartsAnother() throws InterruptedException {
    ThreadPoolExecutor pool =
        Machine.REAL.pool(16, Thread::new, new ThreadPoolExecutor.AbortPolicy());
    try {
      for (int i = 0; i < 20; i++) {
        CompletableFuture.runAsync(() -> {}, pool).join();
        Await.until(
            "a thread is idle", ((TransferQueue<Runnable>) pool.getQueue())::hasWaitingConsumer);
      }
      assertEquals(1, pool.getLargestPoolSize());
    } finally {
      pool.shutdownNow();
    }
  }

  @Test
  void aPoolStartsAThreadWhileAllAreBusyAndQueuesTasksAtItsLimit() throws InterruptedException {
    ThreadPoolExecutor pool =
        Machine.REAL.pool(3, Thread::new, new ThreadPoolExecutor.AbortPolicy());
    CompletableFuture<Void> released = new CompletableFuture<>();
    AtomicInteger begun = new AtomicInteger();
    try {
      for (int i = 0; i < 5; i++) {
        pool.execute(() -> {
          begun.incrementAndGet();
          released.join();
        });
      }
      Await.until("three run at once", () -> begun.get() == 3);
      assertEquals(2, pool.getQueue().size());
      released.complete(null);
      Await.until("all have run", () -> begun.get() == 5);
    } finally {
      released.complete(null);
      pool.shutdownNow();
    }
  }
}
