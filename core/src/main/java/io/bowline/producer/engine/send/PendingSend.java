// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.send;

import io.bowline.engine.LogSafeText;
import io.bowline.message.LaneNumber;
import io.bowline.message.Message;
import io.bowline.producer.Outcome;
import io.bowline.producer.SendException;
import io.bowline.producer.SendResult;
import io.bowline.producer.engine.flow.LaneWindowUsage;
import io.bowline.producer.engine.flow.SendWindow;
import io.bowline.producer.engine.metrics.SendObservation;
import io.bowline.transport.Receipt;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import org.jspecify.annotations.Nullable;

/**
 * A message between {@code send} and the completion of its future. Thread-safe, except where noted.
 */
public class PendingSend implements SendWindow.SizedSend {
  private static final AtomicIntegerFieldUpdater<PendingSend> COMPLETING_UPDATER =
      AtomicIntegerFieldUpdater.newUpdater(PendingSend.class, "completing");

  public final Message message;
  public final @Nullable String key;
  public final String id;
  public final SendAttemptTracker attempts;

  /**
   * The bytes of the message's body. They are kept here because reading them from the message would
   * cost the thread that ends the send a cache miss.
   */
  public final int bodyBytes;

  /**
   * The message's position among several messages of one key that a relay has in flight together;
   * null if it is sent alone. Written before it enters the window.
   */
  public @Nullable KeyPipelinePosition pipelinePosition;

  /**
   * The flag that a relay sets to withdraw this send; null without a relay. Assigned before the
   * send enters the window.
   */
  public @Nullable AtomicBoolean withdrawalFlag;

  /** The observation of this send; null if sends are not observed. */
  private @Nullable SendObservation observation;

  /** When send was called, in nanoseconds of the engine's clock. */
  public final long startNanos;

  /**
   * The future that the caller gets for this send; null if the send belongs to a batch, which has
   * one future for all.
   */
  final @Nullable SendFuture future;

  private final @Nullable SendBatch batch;

  /**
   * What this send's lane uses of the window; null until the lane is known. Like the next field, it
   * is written before the send becomes unresolved.
   */
  protected @Nullable LaneWindowUsage laneWindowUsage;

  /** Whether this send's place is in the reserve of the window. */
  public boolean usesWindowReserve;

  /** Whether this send is in flight. Written by {@link UnresolvedSendSet}, as is the next field. */
  public volatile boolean unresolved;

  int indexInUnresolvedSends;

  /**
   * The receipt of a confirmed send. It is written once, by the thread that removed the send from
   * the unresolved ones.
   */
  volatile @Nullable Receipt receipt;

  /** The failure of a send that was not confirmed; written once. */
  volatile @Nullable SendException failure;

  /** 1 after a thread has started to complete the caller's future. */
  private volatile int completing;

  public PendingSend(
      Message message,
      String id,
      SendAttemptTracker attempts,
      long startNanos,
      @Nullable SendBatch batch) {
    this.batch = batch;
    this.future = batch == null ? new SendFuture(this) : null;
    this.startNanos = startNanos;
    this.message = message;
    this.key = message.key().orElse(null);
    this.id = id;
    this.attempts = attempts;
    this.bodyBytes = message.body().length;
  }

  /** The window usage of the lane against which this send counts. */
  @Override
  public LaneWindowUsage laneWindowUsage() {
    return Objects.requireNonNull(laneWindowUsage);
  }

  @Override
  public int size() {
    return bodyBytes;
  }

  /** The future of a send that is in no batch. */
  public SendFuture future() {
    return Objects.requireNonNull(future);
  }

  /** Completes when the caller's future has: that of the send, or that of its batch. */
  public CompletableFuture<?> completion() {
    return batch == null ? future() : batch.completed;
  }

  /**
   * Counts an ended send in its batch, unless it is observed or is the batch's last, which both
   * need {@link #complete}. Returns whether it was counted.
   */
  boolean tryCountAsEndedInBatch() {
    return batch != null && observation == null && batch.countEndedUnlessLast();
  }

  /** Lets the future return the number that this send has in its lane. */
  public void publishLaneNumber(LaneNumber number) {
    if (future != null) {
      future.laneNumber = number;
    }
  }

  public boolean hasFailed() {
    return failure != null;
  }

  /** Sets the observation. This must happen before the send is shared with other threads. */
  public void setObservation(@Nullable SendObservation sendObservation) {
    observation = sendObservation;
  }

  /** Reports a retry to the observation. */
  void observeRetry() {
    if (observation != null) {
      observation.onRetry();
    }
  }

  private void stopObservation() {
    if (observation == null) {
      return;
    }
    Receipt stored = receipt;
    SendException why = failure;
    if (stored != null) {
      observation.onConfirmed(stored);
    } else if (why != null) {
      observation.onFailed(why);
    }
  }

  /** The result; UNKNOWN if there is none yet. */
  public SendResult result() {
    Receipt stored = receipt;
    if (stored != null) {
      return SendResult.of(stored);
    }
    SendException why = failure;
    return SendResult.of(
        why == null
            ? createFailure(Outcome.UNKNOWN, "its outcome was not known in time", null)
            : why);
  }

  /** Completes the caller's future, once. This runs user code: never on a client's thread. */
  void complete() {
    if (completing == 1 || !COMPLETING_UPDATER.compareAndSet(this, 0, 1)) {
      return;
    }
    stopObservation();
    if (batch != null) {
      batch.countEndedSend();
    } else if (future != null) {
      completeFuture(future);
    }
  }

  private void completeFuture(SendFuture sendFuture) {
    Receipt stored = receipt;
    SendException why = failure;
    if (stored != null) {
      sendFuture.complete(stored);
    } else if (why != null) {
      sendFuture.completeExceptionally(why);
    }
    sendFuture.forgetSend();
  }

  /** The exception for the caller: what was tried, what was seen and what to do. */
  public SendException createFailure(Outcome outcome, String why, @Nullable Throwable cause) {
    String seen = cause == null ? "" : ": " + LogSafeText.formatText(cause.getMessage());
    return new SendException(
        outcome,
        id,
        attempts.count(),
        "Sending "
            + (id.isEmpty() ? "a message without id" : "message " + LogSafeText.formatName(id))
            + " to topic "
            + LogSafeText.formatName(message.topic())
            + (key == null ? "" : " with key " + LogSafeText.formatName(key))
            + " ended "
            + outcome
            + " after "
            + attempts.count()
            + " attempts, since "
            + withoutFullStop(why + seen)
            + adviceFor(outcome),
        cause);
  }

  private static String withoutFullStop(String text) {
    return text.endsWith(".") ? text.substring(0, text.length() - 1) : text;
  }

  private static String adviceFor(Outcome outcome) {
    return outcome == Outcome.UNKNOWN
        ? ". It may be stored: send it again only under the same id"
        : ". It is not stored";
  }

  public boolean isWithdrawable() {
    return withdrawalFlag != null;
  }

  public boolean isWithdrawn() {
    return withdrawalFlag != null && withdrawalFlag.get();
  }

  /**
   * Whether this message must not be sent any more: its relay has withdrawn it, or an earlier
   * message of its key that was sent together with it will not be confirmed.
   */
  public boolean isCancelled() {
    return isWithdrawn() || (pipelinePosition != null && pipelinePosition.isCancelled());
  }

  public void cancelLaterPipelinedSends() {
    if (pipelinePosition != null) {
      pipelinePosition.cancelLaterSends();
    }
  }
}
