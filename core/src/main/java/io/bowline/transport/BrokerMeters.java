// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.engine.Internal;
import io.micrometer.core.instrument.MeterRegistry;

/**
 * Metrics of the connections of a transport.
 *
 * @deprecated internal; {@code Bowline} registers them if it has a meter registry
 * @hidden
 */
@Internal
@Deprecated
public final class BrokerMeters implements BrokerEvents, AutoCloseable {
  public static final int MAX_NAMES =
      io.bowline.transport.engine.BrokerMeters.MAX_DISTINCT_TAG_VALUES;
  public static final String OTHER = io.bowline.transport.engine.BrokerMeters.OVERFLOW_TAG;

  private final io.bowline.transport.engine.BrokerMeters delegate;

  public BrokerMeters(MeterRegistry registry, String broker) {
    delegate = new io.bowline.transport.engine.BrokerMeters(registry, broker);
  }

  @Override
  public void lost(String connection, String why) {
    delegate.lost(connection, why);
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

  @Override
  public void close() {
    delegate.close();
  }
}
