// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.send;

import io.bowline.rocketmq.engine.connect.RocketVerdicts;
import io.bowline.transport.BrokerEvents;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Derives the state of the connection from the results of sends, because the client does not report
 * connections: it is lost when a request was cut or nothing is answered, and restored by the next
 * answer. Thread-safe.
 */
final class ConnectionState {
  /** The name under which all connections for sending are reported as one. */
  static final String SENDING = "sending";

  static final String BUSY = "too many requests";

  /** How long after its last "too many requests" the broker is tried again. */
  static final long PAUSE_MILLIS = 200;

  private final BrokerEvents events;
  private volatile boolean lost;
  private boolean busy;
  private boolean timer;
  private boolean closed;

  ConnectionState(BrokerEvents events) {
    this.events = events;
  }

  /**
   * Updates the connection's state from the result of a send; the failure is null after a confirm.
   */
  void ended(@Nullable Throwable failure) {
    if (failure == null || RocketVerdicts.isAnswer(failure)) {
      if (lost) {
        restored();
      }
      if (failure != null && RocketVerdicts.isTooBusy(failure)) {
        tooBusy(failure);
      }
    } else if (RocketVerdicts.isCut(failure)) {
      lost(RocketVerdicts.described(failure));
    }
  }

  /** The connection is lost, until the next answer. */
  synchronized void lost(String why) {
    if (!lost && !closed) {
      lost = true;
      events.lost(SENDING, why);
    }
  }

  private synchronized void restored() {
    if (lost) {
      lost = false;
      events.restored(SENDING);
    }
  }

  private synchronized void tooBusy(Throwable failure) {
    if (closed) {
      return;
    }
    busy = true;
    events.blocked(BUSY, RocketVerdicts.described(failure));
    if (!timer) {
      timer = true;
      await();
    }
  }

  private void await() {
    CompletableFuture.delayedExecutor(PAUSE_MILLIS, TimeUnit.MILLISECONDS).execute(this::recheck);
  }

  /**
   * Reports sending as unblocked, unless the broker has throttled another request since the last
   * check.
   */
  private synchronized void recheck() {
    if (!timer) {
      return;
    }
    if (busy) {
      busy = false;
      await();
    } else {
      timer = false;
      events.unblocked(BUSY);
    }
  }

  /** Ends all reports, after reporting that nothing is blocked. */
  synchronized void close() {
    closed = true;
    if (timer) {
      timer = false;
      events.unblocked(BUSY);
    }
  }
}
