// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.arrival;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.engine.framework.CallLimits;
import org.junit.jupiter.api.Test;

/** How much a member with five handlers fetches where it shares its lanes. */
final class ReadAheadEstimatorTest {
  private final CallLimits limits = new CallLimits(5, 1, CallLimits.NO_RATE_LIMIT);
  private final ReadAheadEstimator estimator = new ReadAheadEstimator(limits, 0);
  private long millis;
  private long settled;

  /** Lets ten seconds pass, in which five messages are settled at this interval. */
  private void work(int running, int everyMillis) {
    for (int sample = 0; sample < 1_000; sample++) {
      millis += 10;
      settled += millis % everyMillis == 0 ? 5 : 0;
      estimator.addSample(running, settled, millis * 1_000_000);
    }
  }

  private int wantedWithWaitingKeys(int keys) {
    return estimator.wantedMessages(keys, keys + 5);
  }

  @Test
  void theBulkOfAFewKeysDoesNotKeepOtherLanesUnread() {
    work(5, 1_000);
    assertEquals(Integer.MAX_VALUE, estimator.wantedMessages(2, 96));
  }

  @Test
  void slowHandlersFetchOnlyWhenTheirWorkRunsOut() {
    assertEquals(5, wantedWithWaitingKeys(0));
    work(5, 1_000);
    assertEquals(0, wantedWithWaitingKeys(2));
    assertEquals(1, wantedWithWaitingKeys(0));
    limits.setConcurrency(40);
    assertTrue(wantedWithWaitingKeys(27) > 0);
  }

  @Test
  void quickerHandlersKeepAQuarterOfASecondInHand() {
    work(5, 50);
    assertEquals(25, wantedWithWaitingKeys(0), 1);
  }

  @Test
  void handlersThatWaitForASlowConnectionAreLimitedOnlyByTheirRateLimit() {
    work(0, 1_000);
    assertEquals(Integer.MAX_VALUE, wantedWithWaitingKeys(100));
    limits.setCallsPerSecond(4);
    assertEquals(0, wantedWithWaitingKeys(6));
  }

  @Test
  void theEstimateOutlastsAQuietTimeButNotCallsThatHang() {
    work(5, 1_000);
    work(0, Integer.MAX_VALUE);
    assertEquals(0, wantedWithWaitingKeys(27));
    work(5, Integer.MAX_VALUE);
    assertEquals(Integer.MAX_VALUE, wantedWithWaitingKeys(27));
  }
}
