// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import io.bowline.kafka.KafkaVerdicts.Moment;
import io.bowline.transport.Receipt;
import io.bowline.transport.SendCallback;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;
import org.apache.kafka.clients.producer.BufferExhaustedException;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * One send in flight. It is both the client's callback and the link in its lane's queue, to save an
 * object for each message. The first result ends it; later ones are ignored, and its message is
 * released.
 */
final class KafkaSend implements Callback {
  private static final AtomicReferenceFieldUpdater<KafkaSend, SendCallback> RESULT =
      AtomicReferenceFieldUpdater.newUpdater(KafkaSend.class, SendCallback.class, "result");

  private final String messageId;
  private final KafkaLane lane;
  private final long sentAt;

  /** The receiver of the result or, after the end, how the send ended. */
  private volatile SendCallback result;

  /** How a send ended; ignores later results. */
  private enum End implements SendCallback {
    /** The message was stored, or finally refused: the lane continues. */
    OVER,
    /** This message will be retried, and the lane's next one must not be stored before it. */
    FAILED;

    static End after(TransportException failure) {
      return failure.verdict() == Verdict.REFUSED ? OVER : FAILED;
    }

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

  KafkaSend(String messageId, KafkaLane lane, long sentAt, SendCallback result) {
    this.messageId = messageId;
    this.lane = lane;
    this.sentAt = sentAt;
    this.result = result;
  }

  /** An ended send, for the front of a lane's queue. */
  static KafkaSend ended(KafkaLane lane) {
    return new KafkaSend("", lane, 0, End.OVER);
  }

  /** The time of the request, by {@link System#nanoTime}. */
  long sentAt() {
    return sentAt;
  }

  /** Whether it has ended. */
  boolean isDone() {
    return result instanceof End;
  }

  /**
   * Whether it failed and will be retried, so that the lane's next message must not be stored
   * before it.
   */
  boolean holdsBackTheNext() {
    return result == End.FAILED;
  }

  void handOver(ProducerRecord<byte[], byte[]> record) {
    handingOver = Thread.currentThread();
    try {
      // The callback receives everything that the future has.
      var unused = lane.instance().producer().send(record, this);
    } catch (RuntimeException e) {
      clientFailed(Moment.HANDING_OVER, e, true);
    } finally {
      handingOver = null;
    }
  }

  @Override
  public void onCompletion(@Nullable RecordMetadata metadata, @Nullable Exception exception) {
    if (exception == null && metadata != null) {
      lane.instance().stored();
      // There is no offset if the broker recognised a retry of the client as a duplicate.
      String position = metadata.hasOffset() ? Long.toString(metadata.offset()) : "";
      end(End.OVER).confirmed(new Receipt(messageId, lane.topic(), lane.number(), position));
      lane.settled(this, true);
      return;
    }
    Throwable seen = exception == null ? new IllegalStateException("no answer") : exception;
    if (Thread.currentThread() == handingOver) {
      clientFailed(Moment.HANDING_OVER, seen, false);
    } else {
      boolean again = lane.instance().mayHaveTriedAgainSince(sentAt);
      clientFailed(again ? Moment.LATER_ANSWER : Moment.FIRST_ANSWER, seen, false);
    }
  }

  private void clientFailed(Moment moment, Throwable seen, boolean thrown) {
    TransportException failure = KafkaVerdicts.exception(moment, tried(), seen);
    lane.instance().report(() -> reportClientFailure(moment, seen, thrown, failure));
  }

  private void reportClientFailure(
      Moment moment, Throwable seen, boolean thrown, TransportException failure) {
    SendCallback to = end(End.after(failure));
    boolean unsure = failure.verdict() == Verdict.UNKNOWN;
    // A client that throws for an unknown reason, instead of reporting a result, is broken.
    boolean broke = thrown && unsure && !(seen instanceof InterruptException);
    // Its deadline came first, and later messages were taken while the client still had this one.
    boolean late = to instanceof End && failure.verdict() != Verdict.REFUSED;
    boolean ends = broke || late || KafkaVerdicts.endsProducer(seen);
    ProducerInstance instance = lane.instance();
    boolean last = ends && instance.retire(seen);
    if (ends && moment != Moment.HANDING_OVER) {
      // On the client's own thread, which takes no further batch from its buffer.
      instance.stop();
    } else if (seen instanceof BufferExhaustedException) {
      instance.bufferFull();
    } else if (seen instanceof TimeoutException && moment == Moment.HANDING_OVER) {
      instance.unreachable(lane.topic());
    }
    boolean overtaken = tell(to, failure) && moment != Moment.HANDING_OVER;
    if (overtaken && !ends && instance.retire(seen)) {
      // The client continues with later messages, which must not be stored before this one.
      instance.stop();
      last = true;
    }
    if (last) {
      instance.disposeLater(seen);
    }
  }

  /** Ends it, unless it has ended. */
  void fail(Verdict verdict, String why) {
    if (!isDone()) {
      TransportException failure = new TransportException(verdict, tried() + " failed: " + why);
      lane.instance().report(() -> reportUnlessEnded(failure));
    }
  }

  private void reportUnlessEnded(TransportException failure) {
    SendCallback to = end(End.after(failure));
    if (!(to instanceof End)) {
      tell(to, failure);
    }
  }

  /** Returns whether it will be retried while later messages of its lane are in flight. */
  private boolean tell(SendCallback to, TransportException failure) {
    to.failed(failure);
    // After the callback: from then on, later messages of the key are not handed over.
    boolean overtaken = failure.verdict() != Verdict.REFUSED && lane.isFollowed(this);
    lane.settled(this, false);
    return overtaken;
  }

  /** Ends it, unless it has ended; returns what receives the result. */
  private SendCallback end(End how) {
    SendCallback to = result;
    return to instanceof End || !RESULT.compareAndSet(this, to, how) ? how : to;
  }

  private String tried() {
    return tried(messageId, lane.topic(), lane.number());
  }

  static String tried(String messageId, String topic, int lane) {
    return "Sending message " + messageId + " to topic " + topic + " lane " + lane;
  }
}
