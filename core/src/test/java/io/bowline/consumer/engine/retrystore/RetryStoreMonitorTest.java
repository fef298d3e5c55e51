// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class RetryStoreMonitorTest {
  private final SteppedMember member = new SteppedMember();
  private final RetryStoreMonitor monitor = member.components.state();

  @Test
  void countsAreUnknownWhileTheStoreDoesNotAnswer() {
    assertFalse(monitor.isUnreachable());
    double[] during = new double[2];
    assertTrue(
        monitor.tryCall(
            "wait",
            () -> {
              member.pass(Duration.ofSeconds(20));
              during[0] = monitor.currentOrNaN(counts -> counts.keys());
              member.pass(Duration.ofSeconds(20));
              during[1] = monitor.currentOrNaN(counts -> counts.keys());
            }));
    assertEquals(0, during[0]);
    assertEquals(Double.NaN, during[1]);
    assertEquals(0, monitor.currentOrNaN(counts -> counts.keys()));
  }
}
