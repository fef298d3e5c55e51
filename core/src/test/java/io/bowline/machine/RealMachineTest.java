// SPDX-License-Identifier: Apache-2.0
package io.bowline.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.transport.Await;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TransferQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RealMachineTest {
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
        pool.execute(
            () -> {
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
