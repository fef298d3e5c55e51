// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.testkit.Patience;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class PurgeThreadTest {
  private final CountDownLatch begun = new CountDownLatch(1);
  private final CountDownLatch end = new CountDownLatch(1);
  private final CompletableFuture<String> ended = new CompletableFuture<>();

  private int delete() {
    begun.countDown();
    try {
      end.await();
      ended.complete("by itself");
    } catch (InterruptedException interrupted) {
      ended.complete("interrupted");
    }
    return 0;
  }

  @Test
  void closingInterruptsNoTransaction() throws Exception {
    PurgeThread thread = new PurgeThread("purge", "rows", this::delete, Duration.ofMillis(1));
    Patience.until("it deletes", () -> begun.getCount() == 0);
    thread.close();
    end.countDown();
    Patience.until("it ended", ended::isDone);
    assertEquals("by itself", ended.join());
  }
}
