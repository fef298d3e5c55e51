// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import io.bowline.outbox.OutboxRow;
import io.bowline.producer.engine.send.RunPlace;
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
public final class HandOvers {
  private static final int MAX_BATCH_SIZE = 256;

  private final Executor blockingSendExecutor;
  private final Batches batchSender;
  private final Deque<HandOver> queuedSends = new ConcurrentLinkedDeque<>();
  private volatile boolean senderRunning;

  /** A queued task of a destination, which is either sent or returned unsent, exactly once. */
  interface HandOver {
    default boolean shouldStillSend() {
      return true;
    }

    void send();

    default void returnUnsent() {}
  }

  /** The queued send of one outbox row, which may be sent in a batch with others. */
  public interface OfRow extends HandOver {
    OutboxRow row();

    /**
     * The row's position among the messages of its key that are in flight together; null if it is
     * the only one.
     */
    @Nullable RunPlace positionInPipeline();

    /** Handles the result of a row that was sent in a batch, instead of by {@link #send}. */
    void watchResult(Sending sending);
  }

  /** Passes several rows to the producer at once, without blocking. */
  public interface Batches {
    /** Sends as many of the first rows as the producer accepts without waiting. Never throws. */
    List<Sending> sendWithoutBlocking(List<OfRow> rows);
  }

  HandOvers(Executor blockingSendExecutor, Batches batchSender) {
    this.blockingSendExecutor = blockingSendExecutor;
    this.batchSender = batchSender;
  }

  public void add(HandOver handOver) {
    queuedSends.add(handOver);
    if (markRunningIfIdle()) {
      blockingSendExecutor.execute(this::sendUntilEmpty);
    }
  }

  /** Adds a row. If the destination is idle, its next batch is sent by this executor. */
  public void add(OfRow row, Executor firstBatchExecutor) {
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
        HandOver one = pollNextSendable();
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
    List<HandOver> batch = new ArrayList<>();
    for (HandOver one = pollNextSendable(); one != null; ) {
      batch.add(one);
      one = batch.size() < MAX_BATCH_SIZE ? pollNextSendable() : null;
    }
    List<OfRow> rows =
        batch.stream().takeWhile(OfRow.class::isInstance).map(OfRow.class::cast).toList();
    List<Sending> taken = rows.isEmpty() ? List.of() : batchSender.sendWithoutBlocking(rows);
    for (int i = batch.size() - 1; i >= taken.size(); i--) {
      queuedSends.addFirst(batch.get(i));
    }
    for (int i = 0; i < taken.size(); i++) {
      rows.get(i).watchResult(taken.get(i));
    }
    return batch.size() - taken.size();
  }

  private @Nullable HandOver pollNextSendable() {
    HandOver one = queuedSends.poll();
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
    for (HandOver one : List.copyOf(queuedSends)) {
      if (!one.shouldStillSend() && queuedSends.remove(one)) {
        one.returnUnsent();
      }
    }
  }
}
