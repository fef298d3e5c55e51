// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.handling;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.machine.LastingWork;
import io.bowline.machine.Machine;
import io.bowline.transport.Await;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class HandlerThreadsTest {

  @Test
  void stoppingInterruptsNoCallToAStore() {
    HandlerThreads threads = new HandlerThreads(Machine.REAL, "billing", 1, Thread::new);
    LastingWork extension = new LastingWork();
    threads.everyApart(Duration.ofMillis(1), extension);
    extension.awaitBegun();
    threads.stop();
    extension.endUninterrupted();
  }

  /** Otherwise a backlog would keep retries and dead letters from their threads. */
  @Test
  void aLongTaskSeesThatAnotherOneWaitsForItsThread() {
    HandlerThreads threads = new HandlerThreads(Machine.REAL, "billing", 1, Thread::new);
    CompletableFuture<Boolean> stillWaits = new CompletableFuture<>();
    AtomicBoolean yielded = new AtomicBoolean();
    threads.executeYielding(
        () -> {
          Await.until("another task waits", threads::anyTaskWaits);
          yielded.set(true);
        });

    threads.execute(() -> stillWaits.complete(threads.anyTaskWaits()));

    Await.until("the other task has run", stillWaits::isDone);
    assertTrue(yielded.get());
    assertFalse(stillWaits.join());
    threads.stop();
  }
}
