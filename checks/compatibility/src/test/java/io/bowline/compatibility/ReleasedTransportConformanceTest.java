// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.TransportConformance;
import org.junit.jupiter.api.Tag;

/** A transport that was compiled before capabilities existed passes today's kit. */
@Tag("long")
final class ReleasedTransportConformanceTest extends TransportConformance {
  @Override
  protected BrokerFixture broker() {
    return new ReleasedTransport();
  }
}
