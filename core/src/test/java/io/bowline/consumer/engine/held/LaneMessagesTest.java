// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.held;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class LaneMessagesTest {
  private final LaneMessages lane = new LaneMessages(3);

  @Test
  void runningCallsAreCounted() {
    assertTrue(lane.begin());
    assertTrue(lane.begin());
    assertEquals(2, lane.running());
    lane.end();
    assertEquals(1, lane.running());
  }

  @Test
  void nothingBeginsAfterTheClosing() {
    assertTrue(lane.begin());
    lane.close();
    assertFalse(lane.begin());
    assertFalse(lane.isOpen());
    assertEquals(1, lane.running());
    lane.end();
    assertEquals(0, lane.running());
  }
}
