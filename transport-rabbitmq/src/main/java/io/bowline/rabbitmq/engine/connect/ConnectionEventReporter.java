// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import io.bowline.engine.ThrottledLog;
import io.bowline.transport.BrokerEvents;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the state of one connection, and updates its metrics. Thread-safe. */
final class ConnectionEventReporter {
  private static final Logger log = LoggerFactory.getLogger(ConnectionEventReporter.class);

  private final String connectionRole;
  private final String brokerDescription;
  private final BrokerEvents events;
  private final BrokerAlarmTracker alarms;
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  ConnectionEventReporter(String connectionRole, String brokerDescription, BrokerEvents events) {
    this.connectionRole = connectionRole;
    this.brokerDescription = brokerDescription;
    this.events = events;
    this.alarms = new BrokerAlarmTracker(events);
  }

  /** Why the broker blocks publishers, in its words; null if it does not. */
  @Nullable String blockedReason() {
    return alarms.blockedReason();
  }

  void onConnected(String host, boolean isReconnect) {
    log.info("Connected to {} at {} for {}", brokerDescription, host, connectionRole);
    if (isReconnect) {
      events.restored(connectionRole);
    }
  }

  void onConnectFailed(Throwable failure) {
    if (throttledLog.allows("connect")) {
      String why = RabbitErrorClassifier.describe(failure);
      log.warn("Cannot connect to {} for {}, retrying: {}", brokerDescription, connectionRole, why);
    }
  }

  void onLost(Throwable failure) {
    String why = RabbitErrorClassifier.describe(failure);
    events.lost(connectionRole, why);
    throttledLog.warn(
        "Lost the connection to {} for {}, reconnecting: {}",
        brokerDescription,
        connectionRole,
        why);
  }

  void onBlocked(String reason) {
    alarms.onRaised(reason);
    throttledLog.warn(
        "RabbitMQ at {} blocked the connection for {}: {}; nothing can be published until its"
            + " alarm clears",
        brokerDescription,
        connectionRole,
        reason);
  }

  void onUnblocked() {
    alarms.clear();
    log.info("RabbitMQ at {} accepts messages again", brokerDescription);
  }

  /** The connection ended, and with it the alarms reported on it. */
  void onConnectionEnded() {
    alarms.clear();
  }
}
