// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.LongRetryConformance;

/** The kit of long retries on the in-memory broker. */
final class InMemoryLongRetriesTest extends LongRetryConformance {
  @Override
  protected BrokerFixture broker() {
    return new InMemoryFixture("long-retries");
  }
}
