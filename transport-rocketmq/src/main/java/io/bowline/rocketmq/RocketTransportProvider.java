// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import io.bowline.rocketmq.engine.connect.RocketClientJarCheck;
import io.bowline.rocketmq.engine.connect.RocketSettings;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportProvider;

/** Opens {@code rocketmq://} addresses. The options are in {@code docs/operation/rocketmq.md}. */
public final class RocketTransportProvider implements TransportProvider {

  @Override
  public String scheme() {
    return "rocketmq";
  }

  @Override
  public Transport open(TransportConfig config) {
    RocketSettings settings = RocketSettings.of(config);
    try {
      RocketClientJarCheck.requireCompatible();
      return RocketTransport.open(settings);
    } catch (LinkageError e) {
      throw RocketClientJarCheck.incompatibleJarFailure(e);
    }
  }

  @Override
  public boolean acceptsCredentials() {
    return true;
  }
}
