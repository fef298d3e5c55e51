// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.machine.TracingAgent;
import io.bowline.kafka.engine.connect.KafkaErrorClassifier;
import io.bowline.kafka.engine.connect.KafkaErrorClassifier.FailurePhase;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.SendCallback;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;
import org.apache.kafka.clients.producer.BufferExhaustedException;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * One send in flight. It is both the client's callback and the link in its lane's queue, to save an
 * object for each message. The first result ends it. If that is its deadline, the client still has
 * the message, and the lane gets the client's result.
 */
final class KafkaSend implements Callback {
  private static final AtomicReferenceFieldUpdater<KafkaSend, SendCallback> RESULT_UPDATER =
      AtomicReferenceFieldUpdater.newUpdater(KafkaSend.class, SendCallback.class, "result");

  private final String messageId;
  private final PartitionSender lane;
  private final long sentAtNanos;
  private final boolean pipelinedByRelay;

  /**
   * The callback that receives the send's result. Once the send has ended, this holds a marker of
   * how it ended.
   */
  private volatile SendCallback result;

  /**
   * Replaces the callback of a send that has ended. It shows how the send ended, and ignores later
   * results.
   */
  private enum EndMarker implements SendCallback {
    OVER,
    /** The send ended without a result of the client, which may still store the message. */
    OVERDUE;

    @Override
    public void confirmed(Receipt receipt) {}

    @Override
    public void failed(TransportException failure) {}
  }

  /** The next send of the lane. */
  volatile @Nullable KafkaSend next;

  /**
   * The thread that is inside {@code producer.send}, or null. A callback on this same thread came
   * before the message was in a batch. Another thread may read a stale value, but never finds
   * itself.
   */
  private @Nullable Thread handOverThread;

  /**
   * Whether this send's confirm may raise the {@link LearnedTopicLimits}; set before the hand-over.
   * For all others the client's thread does not read the message, which is not in its cache.
   */
  boolean updatesTopicLimitsOnConfirm;

  /** The message being sent; null once the client has reported its result. */
  private @Nullable Outgoing message;

  KafkaSend(
      @Nullable Outgoing message, PartitionSender lane, long sentAtNanos, SendCallback result) {
    this.message = message;
    this.messageId = message == null ? "" : message.messageId();
    this.lane = lane;
    this.sentAtNanos = sentAtNanos;
    this.result = result;
    this.pipelinedByRelay = result.isInRun();
  }

  /**
   * Creates a dummy send that has already ended, as the sentinel at the head of a lane's linked
   * queue.
   */
  static KafkaSend createSentinel(PartitionSender lane) {
    return new KafkaSend(null, lane, 0, EndMarker.OVER);
  }

  /** The time of the request, by {@link System#nanoTime}. */
  long sentAtNanos() {
    return sentAtNanos;
  }

  /** Whether the send has ended, with or without a result of the client. */
  boolean isDone() {
    return result instanceof EndMarker;
  }

  boolean isWithdrawn() {
    return result.isWithdrawn();
  }

  void handOverToClient(ProducerRecord<byte[], byte[]> record) {
    Throwable missing = lane.lookup().recentFailure(sentAtNanos);
    if (missing != null) {
      onClientFailure(FailurePhase.HANDING_OVER, missing, false);
      return;
    }
    // The tracing agent is suppressed on any thread, since it would replace the trace in the
    // record's headers.
    TracingAgent.Scope scope = TracingAgent.suppress();
    handOverThread = Thread.currentThread();
    try {
      // The returned future is ignored, since the callback receives the same result.
      var _ = lane.client().producer().send(record, this);
    } catch (RuntimeException e) {
      onClientFailure(FailurePhase.HANDING_OVER, e, true);
    } finally {
      handOverThread = null;
      scope.close();
    }
  }

  @Override
  public void onCompletion(@Nullable RecordMetadata metadata, @Nullable Exception exception) {
    if (exception == null && metadata != null) {
      lane.client().onMessageStored();
      // There is no offset if the broker recognised a retry of the client as a duplicate.
      String position = metadata.hasOffset() ? Long.toString(metadata.offset()) : "";
      onStored(new Receipt(messageId, lane.topic(), lane.laneNumber(), position), true);
      return;
    }
    Throwable seen = exception == null ? new IllegalStateException("no answer") : exception;
    if (Thread.currentThread() == handOverThread) {
      onClientFailure(FailurePhase.HANDING_OVER, seen, false);
    } else {
      boolean again = lane.client().metrics().mayHaveRetriedSince(lane.topic(), sentAtNanos);
      onClientFailure(again ? FailurePhase.LATER_ANSWER : FailurePhase.FIRST_ANSWER, seen, false);
    }
  }

  private void onStored(Receipt receipt, boolean byThisProducer) {
    Outgoing sent = message;
    if (sent == null) {
      return;
    }
    message = null;
    if (byThisProducer && updatesTopicLimitsOnConfirm) {
      lane.limits().onStored(sent);
    }
    lane.onAnswered(sentAtNanos);
    SendCallback to = endAndTakeCallback();
    if (to == EndMarker.OVERDUE) {
      lane.onLateAnswer(sent, receipt);
    } else {
      to.confirmed(receipt);
      lane.onSendEnded(this, byThisProducer);
    }
  }

  private void onClientFailure(FailurePhase phase, Throwable cause, boolean thrownBySendCall) {
    Outgoing sent = message;
    if (sent == null) {
      return;
    }
    TransportException failure =
        KafkaErrorClassifier.toTransportException(phase, describeOperation(), cause);
    KafkaProducerSession instance = lane.client();
    boolean ownFault =
        cause instanceof RecordTooLargeException || cause instanceof InvalidRecordException;
    if (ownFault && phase != FailurePhase.HANDING_OVER) {
      lane.limits().onRefused(sent);
      lane.onAnswered(sentAtNanos);
    }
    if (CompressingSender.mayCompressionHelp(sent, failure)
        && lane.isSentAlone(this)
        && instance.trySendCompressed(sent, new CompressedSendCallback(sent))) {
      return;
    }
    instance.runFailureReport(
        () -> reportClientFailure(sent, phase, cause, thrownBySendCall, failure));
  }

  private void reportClientFailure(
      Outgoing sent,
      FailurePhase phase,
      Throwable cause,
      boolean thrownBySendCall,
      TransportException failure) {
    boolean unsure = failure.verdict() == Verdict.UNKNOWN;
    // A client that throws for an unknown reason, instead of reporting a result, is broken.
    boolean broke = thrownBySendCall && unsure && !(cause instanceof InterruptException);
    boolean ends = broke || KafkaErrorClassifier.isFatalForProducer(cause);
    KafkaProducerSession instance = lane.client();
    boolean last = ends && instance.tryRetire(cause);
    if (ends && phase != FailurePhase.HANDING_OVER) {
      // This runs on the client's own thread, which then takes no further batch from its
      // buffer.
      instance.closeProducerNow();
    } else if (cause instanceof BufferExhaustedException) {
      instance.onBufferFull();
    } else if (phase == FailurePhase.HANDING_OVER && BackgroundTopicLookup.isLookupFailure(cause)) {
      lane.lookup().start();
      if (cause instanceof TimeoutException) {
        instance.onTopicUnreachable(lane.topic());
      }
    }
    boolean overtaken = reportFailure(sent, failure) && phase != FailurePhase.HANDING_OVER;
    if (overtaken && !ends && instance.tryRetire(cause)) {
      // The client continues with later messages, which must not be stored before this one.
      instance.closeProducerNow();
      last = true;
    }
    if (last) {
      instance.disposeLater(cause);
    }
  }

  /**
   * Reports the failure. Returns whether later messages of the lane are in flight that must not
   * overtake this one.
   */
  private boolean reportFailure(Outgoing sent, TransportException failure) {
    message = null;
    boolean[] followed = {false};
    Runnable report =
        () -> {
          SendCallback to = endAndTakeCallback();
          to.failed(failure);
          // This is checked after the callback: from then on, later messages of the key are not
          // handed over.
          followed[0] = lane.hasSendsAfter(this);
          if (to == EndMarker.OVERDUE) {
            lane.onLateAnswer(sent, null);
          }
          lane.onSendEnded(this, false);
        };
    if (failure.isOfMessage() && !pipelinedByRelay) {
      report.run();
    } else {
      lane.reportAndFailWaiting(failure, report);
    }
    return followed[0] && (pipelinedByRelay || failure.verdict() != Verdict.REFUSED);
  }

  /**
   * Receives the result of an oversized message that was passed to the compressing producer. The
   * message's lane waits until that result arrives.
   */
  private final class CompressedSendCallback implements SendCallback {
    private final Outgoing copy;

    CompressedSendCallback(Outgoing copy) {
      this.copy = copy;
    }

    @Override
    public void confirmed(Receipt receipt) {
      onStored(receipt, false);
      lane.client().onCompressedSendEnded();
    }

    @Override
    public void failed(TransportException failure) {
      lane.client().runFailureReport(() -> KafkaSend.this.reportFailure(copy, failure));
      lane.client().onCompressedSendEnded();
    }
  }

  /** Ends the send as UNKNOWN while the client has its message, unless it has already ended. */
  void failAsUnknown(String why) {
    TransportException failure =
        new TransportException(
            Verdict.UNKNOWN,
            describeOperation()
                + " failed: "
                + why
                + ". "
                + KafkaErrorClassifier.MAY_BE_STORED_ADVICE
                + ".");
    lane.client()
        .runFailureReport(() -> lane.reportAndFailWaiting(failure, () -> reportOverdue(failure)));
  }

  private void reportOverdue(TransportException failure) {
    SendCallback to = result;
    if (lane.tryMarkOverdue(this)) {
      to.failed(failure);
      lane.onSendEnded(this, false);
    }
  }

  /** Ends the send without a result of the client. Returns false if it had already ended. */
  boolean tryEndAsOverdue() {
    SendCallback to = result;
    return !(to instanceof EndMarker) && RESULT_UPDATER.compareAndSet(this, to, EndMarker.OVERDUE);
  }

  /** Ends a send that was not handed over, since an earlier attempt has stored its message. */
  void confirmFromEarlierAttempt(Receipt receipt) {
    endAndTakeCallback().confirmed(receipt);
  }

  /** Fails a send that was not handed over as NOT_STORED. */
  void failAsNotStored(String why) {
    failUnsent(new TransportException(Verdict.NOT_STORED, describeOperation() + " failed: " + why));
  }

  /**
   * Fails a queued send because the broker refused an earlier one. It gets the same refusal, unless
   * that concerned only the earlier message.
   */
  void failWithEarlierRefusal(Throwable earlierCause) {
    TransportException same =
        KafkaErrorClassifier.toTransportException(
            FailurePhase.FIRST_ANSWER, describeOperation(), earlierCause);
    if (same.verdict() == Verdict.REFUSED && !same.isOfMessage()) {
      failUnsent(same);
    } else {
      failAsNotStored(PartitionSender.EARLIER_FAILED_REASON);
    }
  }

  private void failUnsent(TransportException failure) {
    lane.client().runFailureReport(() -> endAndTakeCallback().failed(failure));
  }

  /**
   * Ends the send. Returns the callback for its result, or the marker of how it had ended before.
   */
  private SendCallback endAndTakeCallback() {
    return RESULT_UPDATER.getAndSet(this, EndMarker.OVER);
  }

  private String describeOperation() {
    return describeOperation(messageId, lane.topic(), lane.laneNumber());
  }

  static String describeOperation(String messageId, String topic, int lane) {
    return "Sending message "
        + LogSafeText.formatName(messageId)
        + " to topic "
        + LogSafeText.formatName(topic)
        + " lane "
        + lane;
  }
}
