// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import io.bowline.engine.OncePerMinute;
import io.bowline.transport.BrokerEvents;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the state of one connection, and updates its metrics. Thread-safe. */
final class ConnectionLog {
  private static final Logger log = LoggerFactory.getLogger(ConnectionLog.class);

  private final String role;
  private final String target;
  private final BrokerEvents events;
  private final Alarms alarms;
  private final OncePerMinute warnings = new OncePerMinute();

  ConnectionLog(String role, String target, BrokerEvents events) {
    this.role = role;
    this.target = target;
    this.events = events;
    this.alarms = new Alarms(events);
  }

  /** Why the broker blocks publishers, in its words; null if it does not. */
  @Nullable String blockedReason() {
    return alarms.reason();
  }

  void onConnected(String host, boolean isReconnect) {
    log.info("Connected to {} at {} for {}", target, host, role);
    if (isReconnect) {
      events.restored(role);
    }
  }

  void onConnectFailed(Throwable seen) {
    if (warnings.allows("connect")) {
      String why = RabbitVerdicts.describe(seen);
      log.warn("Cannot connect to {} for {}, retrying: {}", target, role, why);
    }
  }

  void onLost(Throwable seen) {
    String why = RabbitVerdicts.describe(seen);
    events.lost(role, why);
    if (warnings.allows("lost")) {
      log.warn("Lost the connection to {} for {}, reconnecting: {}", target, role, why);
    }
  }

  void onBlocked(String reason) {
    alarms.onRaised(reason);
    if (warnings.allows("blocked")) {
      log.warn(
          "RabbitMQ at {} blocked the connection for {}: {}; nothing can be published until its"
              + " alarm clears",
          target,
          role,
          reason);
    }
  }

  void onUnblocked() {
    alarms.clear();
    log.info("RabbitMQ at {} accepts messages again", target);
  }

  /** The connection ended, and with it the alarms reported on it. */
  void onConnectionEnded() {
    alarms.clear();
  }
}
