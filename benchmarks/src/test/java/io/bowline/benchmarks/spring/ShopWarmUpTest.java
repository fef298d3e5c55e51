// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The rule that ends the warm-up of each service. */
final class ShopWarmUpTest {
  private final ShopWarmUp warmUp = new ShopWarmUp();

  private void addTurnsOfTenSeconds(int... compilerPercents) {
    long nanos = Duration.ofSeconds(10).toNanos();
    for (int percent : compilerPercents) {
      warmUp.add(new ShopTurn(100 - percent, nanos, 0, nanos * percent / 100, 0, 0));
    }
  }

  @Test
  void noServiceIsWarmBeforeItsFirstMinuteIsOver() {
    addTurnsOfTenSeconds(0, 0, 0, 0, 0);
    assertFalse(warmUp.isWarm());

    addTurnsOfTenSeconds(0);
    assertTrue(warmUp.isWarm());
  }

  @Test
  void oneQuietTurnDoesNotEndTheWarmUp() {
    addTurnsOfTenSeconds(90, 90, 90, 90, 90, 90, 20, 1);
    assertFalse(warmUp.isWarm());

    addTurnsOfTenSeconds(4);
    assertTrue(warmUp.isWarm());
  }

  @Test
  void compilingInTheRoundsProlongsOnlyTheWarmUpForTheNextDistance() {
    addTurnsOfTenSeconds(0, 0, 0, 0, 0, 0);
    long nanos = Duration.ofSeconds(10).toNanos();

    assertFalse(warmUp.followedBy(List.of(new ShopTurn(1, nanos, 0, nanos, 0, 0))).isWarm());
    assertTrue(warmUp.isWarm());
  }

  @Test
  void theFirstMinuteLeavesOutLaterTurns() {
    addTurnsOfTenSeconds(90, 90, 90, 90, 90, 90, 0, 0);

    assertEquals(1.0, ShopTurn.sumOf(warmUp.firstMinute()).ordersPerSecond());
  }
}
