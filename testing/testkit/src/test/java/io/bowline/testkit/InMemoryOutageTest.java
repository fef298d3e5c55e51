// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.testkit.memory.InMemoryFixture;

/** An outage stays local, without a broker. */
final class InMemoryOutageTest extends OutageConformance {
  @Override
  protected BrokerFixture broker() {
    return new InMemoryFixture("outage");
  }
}
