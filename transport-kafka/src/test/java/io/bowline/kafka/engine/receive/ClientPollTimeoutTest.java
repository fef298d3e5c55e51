// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import static io.bowline.kafka.engine.receive.ClientPollTimeout.IDLE_AFTER_NANOS;
import static io.bowline.kafka.engine.receive.ClientPollTimeout.IDLE_NANOS;
import static io.bowline.kafka.engine.receive.ClientPollTimeout.USUAL_NANOS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class ClientPollTimeoutTest {
  private final ClientPollTimeout timeout = new ClientPollTimeout(0);

  @Test
  void aMemberWithoutLanesNeverPollsLong() {
    assertEquals(USUAL_NANOS, timeout.longestNanos(false, 2 * IDLE_AFTER_NANOS));
  }

  @Test
  void aMemberPollsLongOnlyAWhileAfterItsLastRecordOrRebalance() {
    assertEquals(IDLE_NANOS, timeout.longestNanos(true, IDLE_AFTER_NANOS));
    timeout.recordActivity(IDLE_AFTER_NANOS);
    assertEquals(USUAL_NANOS, timeout.longestNanos(true, 2 * IDLE_AFTER_NANOS - 1));
    assertEquals(IDLE_NANOS, timeout.longestNanos(true, 2 * IDLE_AFTER_NANOS));
  }
}
