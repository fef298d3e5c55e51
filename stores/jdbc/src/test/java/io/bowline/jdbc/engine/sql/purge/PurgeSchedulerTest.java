// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.purge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.bowline.engine.Threads;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler.StepResult;
import io.bowline.testkit.Patience;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** When and where the tasks of a purge run. */
final class PurgeSchedulerTest {
  private static final Duration OFTEN = Duration.ofMillis(1);
  private static final Duration BEHIND = Duration.ofHours(3);

  @AutoClose private final PurgeScheduler purge = new PurgeScheduler();

  private void useUntilTheFirstPass() {
    for (int use = 0; use < PurgeScheduler.STORE_USES_BEFORE_FIRST_PASS; use++) {
      purge.startPassIfDue();
    }
  }

  @Test
  void onePassDeletesAnyBacklogOnAnotherThread() {
    AtomicInteger pages = new AtomicInteger(10_000);
    CompletableFuture<Thread> thread = new CompletableFuture<>();
    purge.addTask(
        "rows",
        () -> {
          thread.complete(Thread.currentThread());
          return new StepResult(1, pages.decrementAndGet() > 0, Duration.ZERO);
        });
    useUntilTheFirstPass();
    Patience.until("nothing is left", () -> pages.get() == 0);
    assertNotEquals(Thread.currentThread(), thread.join());
  }

  @Test
  void aTaskThatIsBehindShowsInTheLagAndStarvesNoOther() {
    AtomicInteger passes = new AtomicInteger();
    purge.addTask("large", () -> new StepResult(1, true, BEHIND));
    purge
        .addTask("small", () -> new StepResult(1, passes.incrementAndGet() < 0, Duration.ZERO))
        .scheduleEvery(OFTEN);
    Patience.until("the other task has run in several passes", () -> passes.get() > 2);
    assertEquals(BEHIND, purge.purgeLag());
  }

  @Test
  void anOutrunPurgeMakesWritersWaitButAStuckOneDoesNotStopThem() {
    Semaphore steps = new Semaphore(1);
    AtomicInteger hours = new AtomicInteger();
    purge.addTask(
        "rows",
        () -> {
          steps.acquireUninterruptibly();
          return new StepResult(10, true, Duration.ofHours(hours.incrementAndGet()));
        });
    useUntilTheFirstPass();
    AtomicBoolean writing = new AtomicBoolean(true);
    Thread writer =
        Threads.start(
            "writer",
            () -> {
              while (writing.get()) {
                purge.throttleWriter(1);
              }
            });
    try {
      Patience.until(
          "the writer waits",
          () -> {
            boolean waits = writer.getState() == Thread.State.TIMED_WAITING;
            steps.release(waits ? 0 : 1);
            return waits;
          });
      writing.set(false);
      Patience.until("it continues without a further step", () -> !writer.isAlive());
    } finally {
      writing.set(false);
      purge.close();
      steps.release();
    }
  }

  @Test
  void aPurgeThatCatchesUpAfterADowntimeThrottlesNoWriter() {
    assertEquals(
        0,
        waitsAfter(
            new StepResult(10, true, BEHIND), new StepResult(10, true, BEHIND.minusSeconds(1))));
  }

  @Test
  void aLagThatGrewDuringARestThrottlesNoWriter() {
    assertEquals(0, waitsAfter(StepResult.DONE, new StepResult(10, true, BEHIND)));
  }

  @Test
  void readingPastTheRowsOfOtherOwnersThrottlesNoWriter() {
    assertEquals(
        0,
        waitsAfter(new StepResult(1, true, Duration.ZERO), new StepResult(1, 999, true, BEHIND)));
  }

  /** How often a writer of 500 rows waits after these steps. */
  private long waitsAfter(StepResult... steps) {
    Queue<StepResult> left = new ConcurrentLinkedQueue<>(List.of(steps));
    Semaphore end = new Semaphore(0);
    purge.addTask(
        "rows",
        () -> {
          if (left.isEmpty()) {
            end.acquireUninterruptibly();
            return StepResult.DONE;
          }
          return left.remove();
        });
    purge.scheduleEvery(OFTEN);
    try {
      Patience.until("the steps are done", end::hasQueuedThreads);
      long before = waits();
      for (int row = 0; row < 500; row++) {
        purge.throttleWriter(1);
      }
      return waits() - before;
    } finally {
      purge.close();
      end.release();
    }
  }

  private static long waits() {
    long thread = Thread.currentThread().threadId();
    return ManagementFactory.getThreadMXBean().getThreadInfo(thread).getWaitedCount();
  }

  @Test
  void theLagGrowsWhileATaskFails() {
    AtomicBoolean denied = new AtomicBoolean(true);
    purge.addTask(
        "rows",
        () -> {
          if (denied.get()) {
            throw new IllegalStateException("denied");
          }
          return StepResult.DONE;
        });
    purge.scheduleEvery(OFTEN);
    Patience.until("it is behind", () -> purge.purgeLag().toMillis() > 20);
    denied.set(false);
    Patience.until("it has caught up", () -> purge.purgeLag().isZero());
  }

  @Test
  void closingInterruptsNoTransaction() {
    CountDownLatch begun = new CountDownLatch(1);
    CountDownLatch end = new CountDownLatch(1);
    CompletableFuture<String> ended = new CompletableFuture<>();
    purge.addTask(
        "rows",
        () -> {
          begun.countDown();
          try {
            end.await();
            ended.complete("by itself");
          } catch (InterruptedException _) {
            ended.complete("interrupted");
          }
          return StepResult.DONE;
        });
    purge.scheduleEvery(OFTEN);
    Patience.until("it deletes", () -> begun.getCount() == 0);
    purge.close();
    end.countDown();
    Patience.until("it ended", ended::isDone);
    assertEquals("by itself", ended.join());
  }
}
