// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Completes futures on a separate thread, which keeps running for 50 µs after the last one, to save
 * wake-ups.
 */
final class BackgroundFutureCompleter implements AutoCloseable {
  private static final long LINGER_NANOS = 50_000;

  private final Queue<PendingCompletion> pendingCompletions = new ConcurrentLinkedQueue<>();
  private final Thread thread = new Thread(this::completeUntilClosed, "bare-completions");
  private volatile boolean asleep;
  private volatile boolean closed;

  /** What a future is to be completed with. */
  record PendingCompletion(
      CompletableFuture<RecordMetadata> future,
      @Nullable RecordMetadata metadata,
      @Nullable Exception failure) {

    void complete() {
      if (failure == null) {
        future.complete(metadata);
      } else {
        future.completeExceptionally(failure);
      }
    }
  }

  BackgroundFutureCompleter() {
    thread.setDaemon(true);
    thread.start();
  }

  void add(PendingCompletion completion) {
    pendingCompletions.add(completion);
    if (asleep) {
      LockSupport.unpark(thread);
    }
  }

  private void completeUntilClosed() {
    while (!closed) {
      if (completeAll() > 0) {
        LockSupport.parkNanos(LINGER_NANOS);
      } else {
        // The flag asleep is set before the last check of the queue. Since add() enqueues first
        // and then reads the flag, no wake-up is lost.
        asleep = true;
        if (pendingCompletions.isEmpty()) {
          LockSupport.park();
        }
        asleep = false;
      }
    }
  }

  private int completeAll() {
    int count = 0;
    for (PendingCompletion one = pendingCompletions.poll();
        one != null;
        one = pendingCompletions.poll()) {
      one.complete();
      count++;
    }
    return count;
  }

  @Override
  public void close() {
    closed = true;
    LockSupport.unpark(thread);
  }
}
