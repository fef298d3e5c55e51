// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportProvider;

/**
 * Opens addresses such as {@code kafka://host:9092[,host:9092…][?native.property=value…]}.
 * Stateless and thread-safe; {@link java.util.ServiceLoader} finds it.
 */
public final class KafkaTransportProvider implements TransportProvider {

  /** The scheme {@code kafka}. */
  @Override
  public String scheme() {
    return "kafka";
  }

  /** Returns true: supplied credentials work with the SASL mechanisms PLAIN and SCRAM. */
  @Override
  public boolean acceptsCredentials() {
    return true;
  }

  @Override
  public Transport open(TransportConfig config) {
    return KafkaTransport.open(config);
  }
}
