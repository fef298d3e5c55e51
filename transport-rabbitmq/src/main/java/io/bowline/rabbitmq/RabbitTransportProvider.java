// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import io.bowline.rabbitmq.engine.connect.RabbitSettings;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportProvider;

/**
 * Opens {@code rabbitmq://user:password@host:5672/vhost} addresses, also with the scheme {@code
 * amqp}. Their settings are listed in {@code docs/operation/rabbitmq.md}. Stateless and
 * thread-safe.
 */
public final class RabbitTransportProvider implements TransportProvider {

  /** Creates the provider; called by {@link java.util.ServiceLoader}. */
  public RabbitTransportProvider() {}

  @Override
  public String scheme() {
    return "rabbitmq";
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
