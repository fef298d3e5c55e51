// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import io.bowline.engine.ThrottledLog;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.BrokerEvents;

/**
 * Logs that the cluster is unreachable, and forwards the events of its connections. Thread-safe.
 */
public final class ConnectionLossLogger implements BrokerEvents {

  private final BrokerAddress address;
  private final BrokerEvents delegate;
  private final ThrottledLog throttledLog = new ThrottledLog(ConnectionLossLogger.class);

  public ConnectionLossLogger(BrokerAddress address, BrokerEvents delegate) {
    this.address = address;
    this.delegate = delegate;
  }

  @Override
  public void lost(String connection, String why) {
    delegate.lost(connection, why);
    throttledLog.warn(
        "Lost the connection to {} for {}, reconnecting: {}. Check the network, and that the"
            + " brokers run",
        address,
        connection,
        why);
  }

  @Override
  public void restored(String connection) {
    delegate.restored(connection);
  }

  @Override
  public void blocked(String cause, String why) {
    delegate.blocked(cause, why);
  }

  @Override
  public void unblocked(String cause) {
    delegate.unblocked(cause);
  }
}
