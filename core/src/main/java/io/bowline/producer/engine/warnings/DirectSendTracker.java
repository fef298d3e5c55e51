// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.warnings;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns if a transaction fails after its thread has sent a message directly, which no rollback
 * takes back. It keeps one send, however many there are. For the thread of the transaction.
 */
public final class DirectSendTracker {
  private static final Logger log =
      LoggerFactory.getLogger("io.bowline.warnings.send-before-rollback");
  private static final ThrottledLog THROTTLED_LOG = new ThrottledLog(log);
  private static final ThreadLocal<@Nullable DirectSendTracker> CURRENT = new ThreadLocal<>();

  private String topic = "";
  private @Nullable CompletableFuture<?> confirmation;

  /** The time in which Bowline runs a transaction on this thread. */
  public static final class Scope implements AutoCloseable {
    private final @Nullable DirectSendTracker enclosing = CURRENT.get();
    private final DirectSendTracker tracker = new DirectSendTracker();
    private boolean committed;

    private Scope() {
      CURRENT.set(tracker);
    }

    public void markCommitted() {
      committed = true;
    }

    @Override
    public void close() {
      CURRENT.set(enclosing);
      if (!committed) {
        tracker.warnOfConfirmedSend();
      } else if (enclosing != null && tracker.confirmation != null) {
        enclosing.recordSend(tracker.topic, tracker.confirmation);
      }
    }
  }

  /** Has the producers report the sends of this thread until the scope is closed. */
  public static Scope openScope() {
    return new Scope();
  }

  /** Leaves out the later sends of this scope, which come from callbacks after its transaction. */
  public static void stopTracking() {
    CURRENT.set(null);
  }

  /** The tracker of this thread's scope; null outside one. */
  public static @Nullable DirectSendTracker current() {
    return CURRENT.get();
  }

  /** Records a send, whose future completes normally only if the broker has stored a message. */
  public void recordSend(String sentTopic, CompletableFuture<?> sent) {
    if (confirmation == null || confirmation.isCompletedExceptionally()) {
      topic = sentTopic;
      confirmation = sent;
    }
  }

  /**
   * Warns once the send is confirmed. A send that has failed is often the cause of the rollback.
   */
  public void warnOfConfirmedSend() {
    if (confirmation != null) {
      var unused = confirmation.thenRun(this::logWarning);
    }
  }

  private void logWarning() {
    long count = THROTTLED_LOG.countTotalToLog(topic);
    if (count > 0) {
      log.warn(
          "A transaction failed after a direct send to topic {} ({} so far). No rollback takes that"
              + " message back, and a retry sends another one. Append it to an outbox, in Spring"
              + " the TransactionalOutbox, instead of sending it by a producer or the"
              + " BowlineSender",
          LogSafeText.formatName(topic),
          count);
    }
  }
}
