// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import io.bowline.engine.OncePerMinute;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.BrokerEvents;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs that the cluster is unreachable, and forwards the events of its connections. Thread-safe.
 */
public final class ConnectionLossLogger implements BrokerEvents {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionLossLogger.class);

  private final BrokerAddress address;
  private final BrokerEvents delegate;
  private final OncePerMinute warningThrottle = new OncePerMinute();

  public ConnectionLossLogger(BrokerAddress address, BrokerEvents delegate) {
    this.address = address;
    this.delegate = delegate;
  }

  @Override
  public void lost(String connection, String why) {
    delegate.lost(connection, why);
    if (warningThrottle.allows("lost")) {
      LOG.warn(
          "Lost the connection to {} for {}, reconnecting: {}. Check the network, and that the"
              + " brokers run. Logged at most once a minute",
          address,
          connection,
          why);
    }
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
