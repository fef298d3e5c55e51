// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class OncePerMinuteTest {
  private static final long MINUTE = Duration.ofMinutes(1).toNanos();

  private final OncePerMinute warnings = new OncePerMinute();

  @Test
  void aCauseIsReportedAgainAfterAMinuteAndNotBefore() {
    assertTrue(warnings.allows("cut", 0));
    assertFalse(warnings.allows("cut", MINUTE - 1));
    assertTrue(warnings.allows("cut", MINUTE));
    assertFalse(warnings.allows("cut", MINUTE + 1));
  }

  @Test
  void aReportCountsTheOccurrencesSinceTheLastOne() {
    assertEquals(1, warnings.countOccurrencesToLog("cut", 0));
    assertEquals(0, warnings.countOccurrencesToLog("cut", 1));
    assertEquals(0, warnings.countOccurrencesToLog("cut", 2));
    assertEquals(3, warnings.countOccurrencesToLog("cut", MINUTE));
    assertEquals(1, warnings.countOccurrencesToLog("cut", 2 * MINUTE));
  }

  @Test
  void causesDoNotSilenceEachOther() {
    assertTrue(warnings.allows("cut", 0));
    assertTrue(warnings.allows("blocked", 0));
  }

  @Test
  void causesAreBoundedAndTheOneReportedLongestAgoIsForgotten() {
    for (int i = 0; i < 257; i++) {
      assertTrue(warnings.allows("cause " + i, i));
    }
    assertTrue(warnings.allows("cause 0", 300));
    assertFalse(warnings.allows("cause 256", 300));
  }
}
