// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.send;

import io.bowline.transport.Outgoing;
import io.bowline.transport.SendCallback;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.rocketmq.client.apis.message.Message;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state of one send until its result. Only the first result counts, and later ones are ignored.
 * Thread-safe.
 */
final class RocketSend {
  private static final Logger log = LoggerFactory.getLogger(RocketSend.class);

  private enum Phase {
    /** The send waits for earlier sends of its key. */
    WAITING,
    /** The send waits for its start, or for the thread that calls the client. */
    QUEUED,
    /** The client has the message, so the broker may have it too. */
    SENT,
    ENDED
  }

  final Outgoing message;
  final Message rocketMessage;

  /** The request that carries the message. Written before the phase changes to SENT. */
  private ProxyProducer.@Nullable SendRequest request;

  private final SendCallback callback;
  private final AtomicReference<Phase> phase = new AtomicReference<>(Phase.WAITING);

  /** Lets the next send of the key start. Written before the phase changes to QUEUED. */
  private @Nullable Runnable startNextSend;

  /**
   * Whether the send was already repeated once. Written before the phase changes back to QUEUED.
   */
  private boolean requeued;

  RocketSend(Outgoing message, Message rocketMessage, SendCallback callback) {
    this.message = message;
    this.rocketMessage = rocketMessage;
    this.callback = callback;
  }

  boolean isWithdrawn() {
    return callback.isWithdrawn();
  }

  /** Queues the send after the earlier ones of its key have ended; false if it has ended itself. */
  boolean tryQueue(Runnable onEnded) {
    startNextSend = onEnded;
    return phase.compareAndSet(Phase.WAITING, Phase.QUEUED);
  }

  /** Records that the client is about to get the message; false if the send has already ended. */
  boolean tryMarkSent(ProxyProducer.SendRequest carryingRequest) {
    request = carryingRequest;
    return phase.compareAndSet(Phase.QUEUED, Phase.SENT);
  }

  /**
   * Queues a message that was refused and not stored, to send it in another form. Returns false if
   * the send has ended or was already repeated.
   */
  boolean tryRequeue() {
    boolean first = !requeued;
    requeued = true;
    return first && phase.compareAndSet(Phase.SENT, Phase.QUEUED);
  }

  /** Reports the outcome of a send to its callback when the send ends. */
  interface OutcomeReporter {
    /**
     * Reports the outcome.
     *
     * @param sent the request, if the client has had the message
     */
    void report(SendCallback callback, ProxyProducer.@Nullable SendRequest sent);
  }

  /**
   * Ends the send and reports its outcome, unless it has already ended.
   *
   * @param afterReport runs after the report, and before the next send of the key starts
   */
  void endOnce(OutcomeReporter outcome, Runnable afterReport) {
    Phase before = phase.getAndSet(Phase.ENDED);
    if (before == Phase.ENDED) {
      return;
    }
    try {
      outcome.report(callback, before == Phase.SENT ? request : null);
    } catch (RuntimeException failure) {
      log.warn("The callback of {} failed", message, failure);
    }
    afterReport.run();
    if (before != Phase.WAITING && startNextSend != null) {
      startNextSend.run();
    }
  }
}
