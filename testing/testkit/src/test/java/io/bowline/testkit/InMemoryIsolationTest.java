// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.testkit.memory.InMemoryFixture;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import java.util.Optional;

/** Trouble stays local, without a broker. */
final class InMemoryIsolationTest extends IsolationConformance {
  private final SlowLink link = new SlowLink();

  @Override
  protected BrokerFixture broker() {
    return new InMemoryFixture("isolation") {
      @Override
      public Transport connect(TransportConfig config) {
        return link.before(super.connect(config));
      }
    };
  }

  @Override
  Optional<BrokerFault> bandwidthLimitFault() {
    return Optional.of(link);
  }
}
