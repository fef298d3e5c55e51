// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.engine.machine.LastingWork;
import io.bowline.engine.machine.Machine;
import io.bowline.transport.Await;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class HandlerThreadPoolTest {

  @Test
  void stoppingInterruptsNoCallToAStore() {
    HandlerThreadPool threads = new HandlerThreadPool(Machine.REAL, "billing", 1, Thread::new);
    LastingWork extension = new LastingWork();
    threads.runPeriodicallyOnOwnThread(Duration.ofMillis(1), extension);
    extension.awaitBegun();
    threads.stop();
    extension.endUninterrupted();
  }

  @Test
  void aTaskForWhichNoThreadCanBeStartedRunsOnceOnAnother() {
    AtomicInteger starts = new AtomicInteger();
    ThreadFactory onlyOne =
        work -> {
          if (starts.incrementAndGet() > 1) {
            throw new OutOfMemoryError("unable to create native thread");
          }
          return new Thread(work);
        };
    HandlerThreadPool threads = new HandlerThreadPool(Machine.REAL, "billing", 2, onlyOne);
    List<String> ran = new CopyOnWriteArrayList<>();
    threads.execute(() -> Await.until("a start has failed twice", () -> starts.get() > 2));

    threads.execute(() -> ran.add("task"));
    threads.execute(() -> ran.add("last"));

    Await.until("the last task has run", () -> ran.contains("last"));
    assertEquals(List.of("task", "last"), ran);
    threads.stop();
  }

  /** Otherwise a backlog would keep retries and dead letters from their threads. */
  @Test
  void aLongTaskSeesThatAnotherOneWaitsForItsThread() {
    HandlerThreadPool threads = new HandlerThreadPool(Machine.REAL, "billing", 1, Thread::new);
    CompletableFuture<Boolean> stillWaits = new CompletableFuture<>();
    AtomicBoolean yielded = new AtomicBoolean();
    threads.executeYielding(() -> {
      Await.until("another task waits", threads::hasWaitingTask);
      yielded.set(true);
    });

    threads.execute(() -> stillWaits.complete(threads.hasWaitingTask()));

    Await.until("the other task has run", stillWaits::isDone);
    assertTrue(yielded.get());
    assertFalse(stillWaits.join());
    threads.stop();
  }
}
