// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import io.bowline.rabbitmq.engine.connect.RabbitSettings;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportProvider;

/**
 * Opens {@code amqps://user:password@host:5671/vhost} addresses: RabbitMQ with TLS. Has the
 * settings of {@link RabbitTransportProvider}, and further ones for TLS. Stateless and thread-safe.
 */
public final class AmqpsTransportProvider implements TransportProvider {

  /** Creates the provider; called by {@link java.util.ServiceLoader}. */
  public AmqpsTransportProvider() {}

  @Override
  public String scheme() {
    return RabbitSettings.TLS_SCHEME;
  }

  @Override
  public boolean acceptsCredentials() {
    return true;
  }

  @Override
  public Transport open(TransportConfig config) {
    return RabbitTransport.open(RabbitSettings.of(config));
  }
}
