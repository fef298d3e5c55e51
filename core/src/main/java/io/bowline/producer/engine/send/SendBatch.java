// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.send;

import io.bowline.producer.BatchResult;
import io.bowline.producer.SendResult;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The sends of one {@code sendAll}. They have no futures: the client's thread only counts them, and
 * the last one completes the batch. Thread-safe.
 */
public final class SendBatch {
  private final PendingSend[] sends;
  private final AtomicInteger unfinishedCount;
  private final CompletableFuture<BatchResult> result = new CompletableFuture<>();

  /**
   * Completes once all sends of the batch have ended and the caller's future is complete. It is
   * separate because the caller could cancel that future.
   */
  final CompletableFuture<Void> completed = new CompletableFuture<>();

  private int addedCount;

  /** A batch of exactly so many sends. */
  public SendBatch(int size) {
    sends = new PendingSend[size];
    unfinishedCount = new AtomicInteger(size);
    if (size == 0) {
      completeResult();
    }
  }

  /** Adds the next send, before another thread can see it. */
  public void add(PendingSend send) {
    sends[addedCount++] = send;
  }

  public CompletableFuture<BatchResult> result() {
    return result;
  }

  /** Counts a send that has ended, unless it is the last one, and returns whether it did. */
  boolean countEndedUnlessLast() {
    return unfinishedCount.getAndUpdate(left -> Math.max(1, left - 1)) > 1;
  }

  /** Counts a send that has ended. The last one runs user code: never on a client's thread. */
  void countEndedSend() {
    if (unfinishedCount.decrementAndGet() == 0) {
      completeResult();
    }
  }

  private void completeResult() {
    SendResult[] results = new SendResult[sends.length];
    for (int i = 0; i < results.length; i++) {
      results[i] = sends[i].result();
    }
    result.complete(new BatchResult(List.of(results)));
    completed.complete(null);
  }
}
