// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.transport.engine.LogInspection.Unread;
import java.util.Map;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

final class LogPositionsTest {
  private final LogPositions positions = new LogPositions();

  private long update(long first, long end, long now) {
    positions.update(Map.of(0, new Unread(first, end)), now);
    return positions.passedUntil(OptionalInt.of(0));
  }

  @Test
  void aLaneThatIsNeverEmptyIsPassedUpToTheCheckWhoseEndTheGroupHasReached() {
    assertTrue(update(0, 100, 1) < 0);
    assertTrue(update(99, 200, 2) < 0);
    assertEquals(1, update(100, 300, 3));
    assertEquals(1, update(299, 400, 4));
    assertEquals(3, update(350, 500, 5));
  }

  @Test
  void aGroupThatIsResetHasPassedNothing() {
    assertEquals(1, update(100, 100, 1));
    assertTrue(update(0, 100, 2) < 0);
  }

  @Test
  void aMessageOfAnUnknownLaneMayWaitInTheSlowest() {
    positions.update(Map.of(0, new Unread(5, 5), 1, new Unread(5, 5)), 1);
    positions.update(Map.of(0, new Unread(9, 9), 1, new Unread(5, 9)), 2);

    assertEquals(1, positions.passedUntil(OptionalInt.empty()));
  }
}
