// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.GrowthConformance;

/** Topics grow without a broker. */
final class InMemoryGrowthTest extends GrowthConformance {
  @Override
  protected BrokerFixture broker() {
    return new InMemoryFixture("growth");
  }
}
