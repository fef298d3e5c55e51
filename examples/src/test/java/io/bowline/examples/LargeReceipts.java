// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import io.bowline.Bowline;
import io.bowline.testkit.Patience;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** Four consumers with default settings read a topic; their handlers are slow at first. */
final class LargeReceipts {
  private static final int CONSUMERS = 4;

  private LargeReceipts() {}

  /** Arguments: address, topic, number of messages. Prints how many were handled. */
  public static void main(String[] arguments) throws InterruptedException {
    int all = CONSUMERS * Integer.parseInt(arguments[2]);
    CountDownLatch handled = new CountDownLatch(all);
    CountDownLatch started = new CountDownLatch(CONSUMERS);
    try (Bowline bowline = Patience.connect(arguments[0])) {
      for (int i = 0; i < CONSUMERS; i++) {
        AtomicBoolean first = new AtomicBoolean(true);
        bowline
            .consumer(arguments[1], "group-" + i)
            .start(
                message -> {
                  if (first.getAndSet(false)) {
                    started.countDown();
                  }
                  started.await(); // so that all hold messages at the same time
                  handled.countDown();
                });
      }
      boolean done = handled.await(Patience.limit().toSeconds(), TimeUnit.SECONDS);
      System.out.println(done ? "all handled" : handled.getCount() + " left");
    }
  }
}
