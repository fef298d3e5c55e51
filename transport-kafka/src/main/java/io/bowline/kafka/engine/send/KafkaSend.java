// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.engine.UserText;
import io.bowline.kafka.engine.connect.KafkaVerdicts;
import io.bowline.kafka.engine.connect.KafkaVerdicts.Moment;
import io.bowline.machine.TracingAgent;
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
  private static final AtomicReferenceFieldUpdater<KafkaSend, SendCallback> RESULT =
      AtomicReferenceFieldUpdater.newUpdater(KafkaSend.class, SendCallback.class, "result");

  private final String messageId;
  private final KafkaLane lane;
  private final long sentAt;
  private final boolean inRun;

  /** The receiver of the result or, after the end, how the send ended. */
  private volatile SendCallback result;

  /** How a send ended; ignores later results. */
  private enum End implements SendCallback {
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
   * Set while {@code producer.send} runs: a callback on this same thread came before the message
   * was in a batch. Another thread may read a stale value, but never finds itself.
   */
  private @Nullable Thread handingOver;

  /**
   * Whether this send's confirm may raise the {@link TopicLimits}; set before the hand-over. For
   * all others the client's thread does not read the message, which is not in its cache.
   */
  boolean testsLimits;

  /** The message being sent; null once the client has reported its result. */
  private @Nullable Outgoing message;

  KafkaSend(@Nullable Outgoing message, KafkaLane lane, long sentAt, SendCallback result) {
    this.message = message;
    this.messageId = message == null ? "" : message.messageId();
    this.lane = lane;
    this.sentAt = sentAt;
    this.result = result;
    this.inRun = result.isInRun();
  }

  /** An ended send, for the front of a lane's queue. */
  static KafkaSend ended(KafkaLane lane) {
    return new KafkaSend(null, lane, 0, End.OVER);
  }

  /** The time of the request, by {@link System#nanoTime}. */
  long sentAt() {
    return sentAt;
  }

  /** Whether the send has ended, with or without a result of the client. */
  boolean isDone() {
    return result instanceof End;
  }

  boolean isWithdrawn() {
    return result.isWithdrawn();
  }

  void handOver(ProducerRecord<byte[], byte[]> record) {
    Throwable missing = lane.lookup().failure(sentAt);
    if (missing != null) {
      clientFailed(Moment.HANDING_OVER, missing, false);
      return;
    }
    // The tracing agent is suppressed on any thread, since it would replace the trace in the
    // record's headers.
    TracingAgent.Scope scope = TracingAgent.suppress();
    handingOver = Thread.currentThread();
    try {
      // The callback receives everything that the future has.
      var unused = lane.instance().producer().send(record, this);
    } catch (RuntimeException e) {
      clientFailed(Moment.HANDING_OVER, e, true);
    } finally {
      handingOver = null;
      scope.close();
    }
  }

  @Override
  public void onCompletion(@Nullable RecordMetadata metadata, @Nullable Exception exception) {
    if (exception == null && metadata != null) {
      lane.instance().stored();
      // There is no offset if the broker recognised a retry of the client as a duplicate.
      String position = metadata.hasOffset() ? Long.toString(metadata.offset()) : "";
      stored(new Receipt(messageId, lane.topic(), lane.number(), position), true);
      return;
    }
    Throwable seen = exception == null ? new IllegalStateException("no answer") : exception;
    if (Thread.currentThread() == handingOver) {
      clientFailed(Moment.HANDING_OVER, seen, false);
    } else {
      boolean again = lane.instance().metrics().mayHaveTriedAgainSince(lane.topic(), sentAt);
      clientFailed(again ? Moment.LATER_ANSWER : Moment.FIRST_ANSWER, seen, false);
    }
  }

  private void stored(Receipt receipt, boolean byThisProducer) {
    Outgoing sent = message;
    if (sent == null) {
      return;
    }
    message = null;
    if (byThisProducer && testsLimits) {
      lane.limits().stored(sent);
    }
    lane.answered(sentAt);
    SendCallback to = end();
    if (to == End.OVERDUE) {
      lane.answeredLate(sent, receipt);
    } else {
      to.confirmed(receipt);
      lane.settled(this, byThisProducer);
    }
  }

  private void clientFailed(Moment moment, Throwable seen, boolean thrown) {
    Outgoing sent = message;
    if (sent == null) {
      return;
    }
    TransportException failure = KafkaVerdicts.exception(moment, tried(), seen);
    ProducerClient instance = lane.instance();
    boolean ownFault =
        seen instanceof RecordTooLargeException || seen instanceof InvalidRecordException;
    if (ownFault && moment != Moment.HANDING_OVER) {
      lane.limits().refused(sent);
      lane.answered(sentAt);
    }
    if (CompressedCopies.mayHelp(sent, failure)
        && lane.isAlone(this)
        && instance.compress(sent, new Compressed(sent))) {
      return;
    }
    instance.report(() -> reportClientFailure(sent, moment, seen, thrown, failure));
  }

  private void reportClientFailure(
      Outgoing sent, Moment moment, Throwable seen, boolean thrown, TransportException failure) {
    boolean unsure = failure.verdict() == Verdict.UNKNOWN;
    // A client that throws for an unknown reason, instead of reporting a result, is broken.
    boolean broke = thrown && unsure && !(seen instanceof InterruptException);
    boolean ends = broke || KafkaVerdicts.endsProducer(seen);
    ProducerClient instance = lane.instance();
    boolean last = ends && instance.retire(seen);
    if (ends && moment != Moment.HANDING_OVER) {
      // This runs on the client's own thread, which then takes no further batch from its
      // buffer.
      instance.stop();
    } else if (seen instanceof BufferExhaustedException) {
      instance.bufferFull();
    } else if (moment == Moment.HANDING_OVER && TopicLookup.isFailure(seen)) {
      lane.lookup().start();
      if (seen instanceof TimeoutException) {
        instance.unreachable(lane.topic());
      }
    }
    boolean overtaken = failed(sent, failure) && moment != Moment.HANDING_OVER;
    if (overtaken && !ends && instance.retire(seen)) {
      // The client continues with later messages, which must not be stored before this one.
      instance.stop();
      last = true;
    }
    if (last) {
      instance.disposeLater(seen);
    }
  }

  /**
   * Reports the failure. Returns whether later messages of the lane are in flight that must not
   * overtake this one.
   */
  private boolean failed(Outgoing sent, TransportException failure) {
    message = null;
    boolean[] followed = {false};
    Runnable report =
        () -> {
          SendCallback to = end();
          to.failed(failure);
          // This is checked after the callback: from then on, later messages of the key are not
          // handed over.
          followed[0] = lane.isFollowed(this);
          if (to == End.OVERDUE) {
            lane.answeredLate(sent, null);
          }
          lane.settled(this, false);
        };
    if (failure.isOfMessage() && !inRun) {
      report.run();
    } else {
      lane.fail(failure, report);
    }
    return followed[0] && (inRun || failure.verdict() != Verdict.REFUSED);
  }

  /** Receives the result of a copy from another producer. Until then its lane waits. */
  private final class Compressed implements SendCallback {
    private final Outgoing copy;

    Compressed(Outgoing copy) {
      this.copy = copy;
    }

    @Override
    public void confirmed(Receipt receipt) {
      stored(receipt, false);
      lane.instance().compressed();
    }

    @Override
    public void failed(TransportException failure) {
      lane.instance().report(() -> KafkaSend.this.failed(copy, failure));
      lane.instance().compressed();
    }
  }

  /** Ends the send as UNKNOWN while the client has its message, unless it has already ended. */
  void giveUp(String why) {
    TransportException failure =
        new TransportException(
            Verdict.UNKNOWN,
            tried() + " failed: " + why + ". " + KafkaVerdicts.MAY_BE_STORED + ".");
    lane.instance().report(() -> lane.fail(failure, () -> reportOverdue(failure)));
  }

  private void reportOverdue(TransportException failure) {
    SendCallback to = result;
    if (lane.becomesOverdue(this)) {
      to.failed(failure);
      lane.settled(this, false);
    }
  }

  /** Ends the send without a result of the client. Returns false if it had already ended. */
  boolean endOverdue() {
    SendCallback to = result;
    return !(to instanceof End) && RESULT.compareAndSet(this, to, End.OVERDUE);
  }

  /** Ends a send that was not handed over, since an earlier attempt has stored its message. */
  void confirm(Receipt receipt) {
    end().confirmed(receipt);
  }

  /** Fails a send that was not handed over as NOT_STORED. */
  void reject(String why) {
    reject(new TransportException(Verdict.NOT_STORED, tried() + " failed: " + why));
  }

  /** Ends a send that was not handed over, with the refusal of another one. */
  void refuse(Throwable seen) {
    TransportException same = KafkaVerdicts.exception(Moment.FIRST_ANSWER, tried(), seen);
    if (same.verdict() == Verdict.REFUSED && !same.isOfMessage()) {
      reject(same);
    } else {
      reject(KafkaLane.EARLIER_FAILED);
    }
  }

  private void reject(TransportException failure) {
    lane.instance().report(() -> end().failed(failure));
  }

  /**
   * Ends the send. Returns the callback for its result, or the marker of how it had ended before.
   */
  private SendCallback end() {
    return RESULT.getAndSet(this, End.OVER);
  }

  private String tried() {
    return tried(messageId, lane.topic(), lane.number());
  }

  static String tried(String messageId, String topic, int lane) {
    return "Sending message "
        + UserText.escaped(messageId)
        + " to topic "
        + topic
        + " lane "
        + lane;
  }
}
