// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportProvider;

/** Opens {@code memory://name}, the {@link InMemoryBroker} with that name in this JVM. */
public final class MemoryTransportProvider implements TransportProvider {

  /** Creates the provider; {@link java.util.ServiceLoader} calls this. */
  public MemoryTransportProvider() {}

  @Override
  public String scheme() {
    return "memory";
  }

  @Override
  public Transport open(TransportConfig config) {
    String host = config.address().hosts(0).getFirst();
    String name = host.substring(0, host.lastIndexOf(':'));
    return MemoryTransport.open(InMemoryBroker.named(name), config);
  }

  /** A broker in memory accepts any login, so that a service's own set-up runs in its tests. */
  @Override
  public boolean acceptsCredentials() {
    return true;
  }
}
