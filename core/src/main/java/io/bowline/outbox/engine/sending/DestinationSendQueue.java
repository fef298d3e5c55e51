// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import io.bowline.outbox.OutboxRow;
import io.bowline.producer.engine.send.KeyPipelinePosition;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Passes the messages of one destination to the producer: in batches while the producer has room
 * for them, otherwise one at a time, which blocks. A first batch may run on a thread that
 * destinations share, and everything else on one that serves no other destination meanwhile.
 * Thread-safe.
 */
public final class DestinationSendQueue {
  private static final int MAX_BATCH_SIZE = 256;

  private final Executor blockingSendExecutor;
  private final NonBlockingBatchSender batchSender;
  private final Deque<QueuedSend> queuedSends = new ConcurrentLinkedDeque<>();
  private volatile boolean senderRunning;

  /** A queued task of a destination, which is either sent or returned unsent, exactly once. */
  interface QueuedSend {
    default boolean shouldStillSend() {
      return true;
    }

    void send();

    default void returnUnsent() {}
  }

  /** The queued send of one outbox row, which may be sent in a batch with others. */
  public interface QueuedRowSend extends QueuedSend {
    OutboxRow row();

    /**
     * The row's position among the messages of its key that are in flight together; null if it is
     * the only one.
     */
    @Nullable KeyPipelinePosition positionInPipeline();

    /** Handles the result of a row that was sent in a batch, instead of by {@link #send}. */
    void watchResult(StartedRowSend sending);
  }

  /** Passes several rows to the producer at once, without blocking. */
  public interface NonBlockingBatchSender {
    /** Sends as many of the first rows as the producer accepts without waiting. Never throws. */
    List<StartedRowSend> sendWithoutBlocking(List<QueuedRowSend> rows);
  }

  DestinationSendQueue(Executor blockingSendExecutor, NonBlockingBatchSender batchSender) {
    this.blockingSendExecutor = blockingSendExecutor;
    this.batchSender = batchSender;
  }

  public void add(QueuedSend queuedSend) {
    queuedSends.add(queuedSend);
    if (markRunningIfIdle()) {
      blockingSendExecutor.execute(this::sendUntilEmpty);
    }
  }

  /** Adds a row. If the destination is idle, its next batch is sent by this executor. */
  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  public void add(QueuedRowSend row, Executor firstBatchExecutor) {
    queuedSends.add(row);
    if (markRunningIfIdle()) {
      boolean mayBlock = firstBatchExecutor == blockingSendExecutor;
      firstBatchExecutor.execute(mayBlock ? this::sendUntilEmpty : this::sendFirstBatch);
    }
  }

  private void sendFirstBatch() {
    sendBatch();
    if (keepRunningUnlessEmpty()) {
      blockingSendExecutor.execute(this::sendUntilEmpty);
    }
  }

  /** Marks the queue as being served, and returns whether a thread has to be started for it. */
  private synchronized boolean markRunningIfIdle() {
    boolean idle = !senderRunning;
    senderRunning = true;
    return idle;
  }

  /** Returns whether tasks still wait, so that the sending thread has to continue. */
  private synchronized boolean keepRunningUnlessEmpty() {
    senderRunning = !queuedSends.isEmpty();
    return senderRunning;
  }

  private void sendUntilEmpty() {
    while (keepRunningUnlessEmpty()) {
      for (int left = sendBatch(); left > 0; left--) {
        QueuedSend one = pollNextSendable();
        if (one != null) {
          one.send();
        }
      }
    }
  }

  /**
   * Sends a batch without blocking. Returns how many sends the producer did not accept; they are
   * queued again, and can still be cancelled.
   */
  private int sendBatch() {
    List<QueuedSend> batch = new ArrayList<>();
    for (QueuedSend one = pollNextSendable(); one != null; ) {
      batch.add(one);
      one = batch.size() < MAX_BATCH_SIZE ? pollNextSendable() : null;
    }
    List<QueuedRowSend> rows =
        batch.stream()
            .takeWhile(QueuedRowSend.class::isInstance)
            .map(QueuedRowSend.class::cast)
            .toList();
    List<StartedRowSend> taken = rows.isEmpty() ? List.of() : batchSender.sendWithoutBlocking(rows);
    for (int i = batch.size() - 1; i >= taken.size(); i--) {
      queuedSends.addFirst(batch.get(i));
    }
    for (int i = 0; i < taken.size(); i++) {
      rows.get(i).watchResult(taken.get(i));
    }
    return batch.size() - taken.size();
  }

  private @Nullable QueuedSend pollNextSendable() {
    QueuedSend one = queuedSends.poll();
    while (one != null && !one.shouldStillSend()) {
      one.returnUnsent();
      one = queuedSends.poll();
    }
    return one;
  }

  /** Whether a message has not reached the producer yet. */
  boolean hasUnsentMessages() {
    return senderRunning;
  }

  /** Gives back the waiting messages that are no longer wanted, without waiting for the thread. */
  public void returnCancelledSends() {
    for (QueuedSend one : List.copyOf(queuedSends)) {
      if (!one.shouldStillSend() && queuedSends.remove(one)) {
        one.returnUnsent();
      }
    }
  }
}
