// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A reader that takes its messages from memory, and so shows the highest rate that this number of
 * handlers can reach on this machine.
 */
final class InMemoryBaselineConsumer implements ConsumerUnderTest {
  private final List<CompletableFuture<Void>> handlers = new ArrayList<>();

  private InMemoryBaselineConsumer() {}

  static Opener opener(int handlerCount) {
    return task -> {
      InMemoryBaselineConsumer ceiling = new InMemoryBaselineConsumer();
      AtomicLong left = new AtomicLong(task.messageCount);
      for (int i = 0; i < handlerCount; i++) {
        ceiling.handlers.add(
            CompletableFuture.runAsync(
                () -> handleRemaining(task, left), work -> new Thread(work, "ceiling").start()));
      }
      return ceiling;
    };
  }

  private static void handleRemaining(ConsumeBenchmarkTask task, AtomicLong remainingMessages) {
    while (remainingMessages.getAndDecrement() > 0) {
      task.handleOneMessage();
    }
  }

  @Override
  public void close() {
    handlers.forEach(CompletableFuture::join);
  }
}
