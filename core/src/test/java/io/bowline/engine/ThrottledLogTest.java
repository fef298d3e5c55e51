// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.NormalizedParameters;
import org.slf4j.helpers.SubstituteLogger;

final class ThrottledLogTest {
  private static final long MINUTE = Duration.ofMinutes(1).toNanos();

  private final ThrottledLog warnings = new ThrottledLog(ThrottledLogTest.class);

  @Test
  void aCauseIsReportedAgainAfterAMinuteAndNotBefore() {
    assertTrue(allows("cut", 0));
    assertFalse(allows("cut", MINUTE - 1));
    assertTrue(allows("cut", MINUTE));
    assertFalse(allows("cut", MINUTE + 1));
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
  void aWarningIsLoggedOnceForItsFormatOrItsCause() {
    Queue<SubstituteLoggingEvent> events = new ArrayDeque<>();
    ThrottledLog log = new ThrottledLog(new SubstituteLogger("test", events, false));
    for (String topic : List.of("orders", "refunds", "orders")) {
      log.warn("A send to {} failed", topic);
      log.warnFor(topic, "Topic {} is missing", topic);
    }
    assertEquals(
        List.of(
            "A send to orders failed (logged at most once a minute)",
            "Topic orders is missing (logged at most once a minute)",
            "Topic refunds is missing (logged at most once a minute)"),
        events.stream().map(NormalizedParameters::normalize).map(ThrottledLogTest::text).toList());
  }

  private static String text(NormalizedParameters event) {
    return MessageFormatter.basicArrayFormat(event);
  }

  @Test
  void causesDoNotSilenceEachOther() {
    assertTrue(allows("cut", 0));
    assertTrue(allows("blocked", 0));
  }

  @Test
  void causesAreBoundedAndTheOneReportedLongestAgoIsForgotten() {
    for (int i = 0; i < 257; i++) {
      assertTrue(allows("cause " + i, i));
    }
    assertTrue(allows("cause 0", 300));
    assertFalse(allows("cause 256", 300));
  }

  private boolean allows(String cause, long nowNanos) {
    return warnings.countOccurrencesToLog(cause, nowNanos) > 0;
  }
}
