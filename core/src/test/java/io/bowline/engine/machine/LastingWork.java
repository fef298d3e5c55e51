// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.machine;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.bowline.transport.Await;
import java.util.concurrent.CountDownLatch;

/** Work in a store that lasts until the test ends it, and notices an interrupt. Thread-safe. */
public final class LastingWork implements Runnable {
  private final CountDownLatch begun = new CountDownLatch(1);
  private final CountDownLatch end = new CountDownLatch(1);
  private final CountDownLatch over = new CountDownLatch(1);
  private volatile boolean interrupted;

  @Override
  public void run() {
    begun.countDown();
    try {
      end.await();
    } catch (InterruptedException _) {
      interrupted = true;
    }
    over.countDown();
  }

  /** Returns once it is at work. */
  public void awaitBegun() {
    Await.until("work has begun", () -> begun.getCount() == 0);
  }

  /** Ends it, and fails if it was interrupted before. */
  public void endUninterrupted() {
    end.countDown();
    Await.until("work is over", () -> over.getCount() == 0);
    assertFalse(interrupted, "interrupted in a store");
  }
}
