// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.LaneNumber;
import io.bowline.message.LaneNumber.Range;
import io.bowline.producer.engine.lane.WatermarkSchedule.WatermarkIntervals;
import java.util.List;
import org.junit.jupiter.api.Test;

class WatermarkScheduleTest {
  private static final WatermarkIntervals PACE = new WatermarkIntervals(10_000_000, 50_000_000);
  private final WatermarkSchedule marks = new WatermarkSchedule();
  private long now = 1_000;

  private boolean begins(long number) {
    return marks.beginIfDue(LaneNumber.of(0, number), PACE, now);
  }

  private void confirmed(long number) {
    marks.recordConfirm(LaneNumber.of(0, number));
  }

  @Test
  void newMessagesAreMarkedAtTheNextCheck() {
    assertTrue(begins(1));
    confirmed(1);
    assertTrue(begins(2));
  }

  @Test
  void anIdleLaneIsMarkedRarely() {
    assertTrue(begins(2));
    confirmed(2);
    now += WatermarkSchedule.INTERVALS_BETWEEN_IDLE_WATERMARKS * PACE.intervalNanos() - 1;
    assertFalse(begins(2));
    now++;
    assertTrue(begins(2));
    assertEquals(30, PACE.maxIntervalMillis());
    assertEquals(1, new WatermarkIntervals(10, 10).maxIntervalMillis());
  }

  @Test
  void oneWatermarkIsInFlightAtATime() {
    assertTrue(begins(1));
    assertFalse(begins(2));
    confirmed(1);
    assertTrue(begins(2));
  }

  @Test
  void aFailedOrUnansweredWatermarkIsSentAgain() {
    assertTrue(begins(1));
    marks.recordFailure();
    assertTrue(begins(1));
    now += PACE.overdueAfterNanos() - 1;
    assertFalse(begins(1));
    now++;
    assertTrue(begins(1));
  }

  @Test
  void aVoidedNumberMakesAWatermarkDue() {
    assertTrue(begins(5));
    confirmed(5);
    LaneNumber voids = new LaneNumber(0, 5, 0, List.of(new Range(2, 2)), 0, LaneNumber.NOT_KNOWN);
    assertTrue(marks.beginIfDue(voids, PACE, now));
  }
}
