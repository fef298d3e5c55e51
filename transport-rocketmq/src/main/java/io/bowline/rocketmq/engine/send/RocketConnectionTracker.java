// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.send;

import io.bowline.rocketmq.engine.connect.RocketErrorClassifier;
import io.bowline.transport.BrokerEvents;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Derives the state of the connection from the results of sends, because the client does not report
 * connections: it is lost when a request was cut or nothing is answered, and restored by the next
 * answer. Thread-safe.
 */
final class RocketConnectionTracker {
  /** The name under which all connections for sending are reported as one. */
  static final String CONNECTION_LABEL_IN_EVENTS = "sending";

  static final String THROTTLED_EVENT_CAUSE = "too many requests";

  /** How long after its last "too many requests" the broker is tried again. */
  static final long THROTTLE_PAUSE_MILLIS = 200;

  private final BrokerEvents events;
  private volatile boolean lost;
  private boolean throttledSinceCheck;
  private boolean throttleRecheckScheduled;
  private boolean closed;

  RocketConnectionTracker(BrokerEvents events) {
    this.events = events;
  }

  /**
   * Updates the connection's state from the result of a send; the failure is null after a confirm.
   */
  void onSendEnded(@Nullable Throwable failure) {
    if (failure == null || RocketErrorClassifier.isAnswerFromProxy(failure)) {
      if (lost) {
        reportRestoredIfLost();
      }
      if (failure != null && RocketErrorClassifier.isThrottled(failure)) {
        onThrottled(failure);
      }
    } else if (RocketErrorClassifier.isUnavailable(failure)) {
      reportLostOnce(RocketErrorClassifier.describe(failure));
    }
  }

  /** The connection is lost, until the next answer. */
  synchronized void reportLostOnce(String why) {
    if (!lost && !closed) {
      lost = true;
      events.lost(CONNECTION_LABEL_IN_EVENTS, why);
    }
  }

  private synchronized void reportRestoredIfLost() {
    if (lost) {
      lost = false;
      events.restored(CONNECTION_LABEL_IN_EVENTS);
    }
  }

  private synchronized void onThrottled(Throwable failure) {
    if (closed) {
      return;
    }
    throttledSinceCheck = true;
    events.blocked(THROTTLED_EVENT_CAUSE, RocketErrorClassifier.describe(failure));
    if (!throttleRecheckScheduled) {
      throttleRecheckScheduled = true;
      scheduleThrottleRecheck();
    }
  }

  private void scheduleThrottleRecheck() {
    CompletableFuture.delayedExecutor(THROTTLE_PAUSE_MILLIS, TimeUnit.MILLISECONDS)
        .execute(this::recheckThrottling);
  }

  /**
   * Reports sending as unblocked, unless the broker has throttled another request since the last
   * check.
   */
  private synchronized void recheckThrottling() {
    if (!throttleRecheckScheduled) {
      return;
    }
    if (throttledSinceCheck) {
      throttledSinceCheck = false;
      scheduleThrottleRecheck();
    } else {
      throttleRecheckScheduled = false;
      events.unblocked(THROTTLED_EVENT_CAUSE);
    }
  }

  /** Ends all reports, after reporting that nothing is blocked. */
  synchronized void close() {
    closed = true;
    if (throttleRecheckScheduled) {
      throttleRecheckScheduled = false;
      events.unblocked(THROTTLED_EVENT_CAUSE);
    }
  }
}
