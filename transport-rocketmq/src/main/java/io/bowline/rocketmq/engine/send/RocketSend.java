// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.send;

import io.bowline.transport.Outgoing;
import io.bowline.transport.SendCallback;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.rocketmq.client.apis.message.Message;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One send until its result: the first one counts, later ones are ignored. Thread-safe. */
final class RocketSend {
  private static final Logger log = LoggerFactory.getLogger(RocketSend.class);

  private enum Phase {
    /** Waits for earlier sends of its key. */
    WAITING,
    /** Waits for its start, or for the thread that calls the client. */
    QUEUED,
    /** The client has it, so the broker may. */
    SENT,
    ENDED
  }

  final Outgoing message;
  final Message written;

  /** Written before the phase changes to SENT. */
  private ProxyProducer.@Nullable Request request;

  private final SendCallback callback;
  private final AtomicReference<Phase> phase = new AtomicReference<>(Phase.WAITING);

  /** Lets the next send of the key start. Written before the phase changes to QUEUED. */
  private @Nullable Runnable next;

  /** Written before the phase changes back to QUEUED. */
  private boolean repeated;

  RocketSend(Outgoing message, Message written, SendCallback callback) {
    this.message = message;
    this.written = written;
    this.callback = callback;
  }

  boolean isWithdrawn() {
    return callback.isWithdrawn();
  }

  /** Its turn has come; false if it has ended before. */
  boolean queue(Runnable ended) {
    next = ended;
    return phase.compareAndSet(Phase.WAITING, Phase.QUEUED);
  }

  /** The client is about to get it; false if it has ended before. */
  boolean begin(ProxyProducer.Request by) {
    request = by;
    return phase.compareAndSet(Phase.QUEUED, Phase.SENT);
  }

  /** It was refused unstored, and is sent in another form; false if it has ended, or was before. */
  boolean queueAgain() {
    boolean first = !repeated;
    repeated = true;
    return first && phase.compareAndSet(Phase.SENT, Phase.QUEUED);
  }

  /** What ends a send. */
  interface End {
    /**
     * Reports the outcome.
     *
     * @param sent the request, if the client has had the message
     */
    void report(SendCallback callback, ProxyProducer.@Nullable Request sent);
  }

  /**
   * Ends it, unless it has ended.
   *
   * @param reported runs after the report, and before the next send of the key starts
   */
  void end(End with, Runnable reported) {
    Phase before = phase.getAndSet(Phase.ENDED);
    if (before == Phase.ENDED) {
      return;
    }
    try {
      with.report(callback, before == Phase.SENT ? request : null);
    } catch (RuntimeException failure) {
      log.warn("The callback of {} failed", message, failure);
    }
    reported.run();
    if (before != Phase.WAITING && next != null) {
      next.run();
    }
  }
}
