// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.backlog;

import io.bowline.backlog.BacklogAlert;
import io.bowline.backlog.BacklogListener;
import io.bowline.engine.machine.Machine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls the user's backlog listener on a thread of its own, one call at a time, so that nothing
 * else waits for it. During a call, one change may wait; if it is reversed meanwhile, both are
 * dropped, since the listener knows of neither. Thread-safe.
 */
public final class BacklogNotifier {
  private static final Logger log = LoggerFactory.getLogger(BacklogNotifier.class);

  private final BacklogListener listener;
  private final Machine machine;
  private boolean isDeliveringAlerts;
  private boolean closed;
  private @Nullable BacklogAlert pendingAlert;
  private @Nullable Thread listenerThread;

  public BacklogNotifier(BacklogListener listener, Machine machine) {
    this.listener = listener;
    this.machine = machine;
  }

  synchronized void notify(BacklogAlert alert) {
    if (closed) {
      return;
    }
    if (isDeliveringAlerts) {
      pendingAlert = pendingAlert == null ? alert : null;
      return;
    }
    isDeliveringAlerts = true;
    try {
      machine.start(() -> deliverAlerts(alert), "bowline-backlog-listener-" + alert.group());
    } catch (RuntimeException | Error noThread) {
      isDeliveringAlerts = false;
      log.warn("The backlog listener could not be called with {}", alert, noThread);
    }
  }

  private void deliverAlerts(BacklogAlert firstAlert) {
    for (BacklogAlert next = firstAlert; next != null; next = takePendingAlert()) {
      callListener(next);
    }
  }

  private void callListener(BacklogAlert alert) {
    try {
      if (tryBeginCall()) {
        listener.onBacklog(alert);
      }
    } catch (RuntimeException | Error failure) {
      log.warn("The backlog listener failed on {}", alert, failure);
    }
  }

  private synchronized boolean tryBeginCall() {
    listenerThread = Thread.currentThread();
    return !closed;
  }

  private synchronized @Nullable BacklogAlert takePendingAlert() {
    BacklogAlert next = closed ? null : pendingAlert;
    pendingAlert = null;
    isDeliveringAlerts = next != null;
    listenerThread = null;
    return next;
  }

  /** Ends notifications, and interrupts a running call. */
  synchronized void close() {
    closed = true;
    if (listenerThread != null && listenerThread != Thread.currentThread()) {
      listenerThread.interrupt();
    }
  }
}
