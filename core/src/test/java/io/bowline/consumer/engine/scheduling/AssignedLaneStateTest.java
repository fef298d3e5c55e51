// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class AssignedLaneStateTest {
  private final AssignedLaneState lane = new AssignedLaneState(3);

  @Test
  void runningCallsAreCounted() {
    assertTrue(lane.tryBeginWork());
    assertTrue(lane.tryBeginWork());
    assertEquals(2, lane.runningCount());
    lane.endWork();
    assertEquals(1, lane.runningCount());
  }

  @Test
  void nothingBeginsAfterTheClosing() {
    assertTrue(lane.tryBeginWork());
    lane.close();
    assertFalse(lane.tryBeginWork());
    assertFalse(lane.isOpen());
    assertEquals(1, lane.runningCount());
    lane.endWork();
    assertEquals(0, lane.runningCount());
  }
}
