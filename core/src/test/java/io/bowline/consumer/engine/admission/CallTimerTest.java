// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class CallTimerTest {
  private final CallTimer timer = new CallTimer();
  private long nowNanos = 123;

  private void runPeriod(int calls, int millisEach) {
    for (int call = 0; call < calls; call++) {
      timer.recordStart(nowNanos);
      nowNanos += Duration.ofMillis(millisEach).toNanos();
      timer.recordEnd(nowNanos);
    }
    timer.endPeriod(nowNanos);
  }

  @Test
  void callsAreSlowAfterTwoSlowPeriodsAndFastAfterOneFastPeriod() {
    runPeriod(100, 10);
    runPeriod(1, 900);
    assertEquals(Duration.ofMillis(10), timer.meanDuration());

    runPeriod(2, 500);
    assertEquals(Duration.ofMillis(500), timer.meanDuration());

    runPeriod(50, 20);
    assertEquals(Duration.ofMillis(20), timer.meanDuration());
  }

  @Test
  void theEstimateGrowsWhileCallsHang() {
    timer.recordStart(0);
    timer.recordStart(0);
    for (int second = 1; second <= 6; second++) {
      timer.endPeriod(Duration.ofSeconds(second).toNanos());
    }

    assertEquals(Duration.ofSeconds(5), timer.meanDuration());
  }

  @Test
  void oneHangingCallAmongFastOnesAddsLittle() {
    timer.recordStart(nowNanos);
    runPeriod(100, 10);
    runPeriod(100, 10);

    assertEquals(Duration.ofMillis(20), timer.meanDuration());
  }
}
