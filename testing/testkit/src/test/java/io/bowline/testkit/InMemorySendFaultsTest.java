// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.testkit.memory.InMemoryFixture;

/** The kit of faults on the in-memory broker. */
final class InMemorySendFaultsTest extends SendFaults {
  @Override
  int faultDurationDivisor() {
    return 5;
  }

  @Override
  protected BrokerFixture broker() {
    return new InMemoryFixture("send-faults");
  }
}
