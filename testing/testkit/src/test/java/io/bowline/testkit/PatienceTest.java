// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class PatienceTest {
  @Test
  void aWaitEndsOnceItsConditionHolds() {
    AtomicInteger looks = new AtomicInteger();
    Patience.until("the third look", () -> looks.incrementAndGet() == 3);
    assertEquals(3, looks.get());
  }

  @Test
  void aTrueConditionNeedsNoWait() {
    Patience.until(Duration.ZERO, "it holds", () -> true, () -> "nothing");
  }

  @Test
  void aTimeoutNamesTheConditionAndTheState() {
    AssertionError failure =
        assertThrows(
            AssertionError.class,
            () -> Patience.until(Duration.ZERO, "it rains", () -> false, () -> "the sun"));
    assertEquals("Waited 0 s until it rains; found the sun", failure.getMessage());
  }

  @Test
  void aSlowCheckIsRepeatedLessOften() {
    assertEquals(Duration.ofMillis(5), Patience.pauseBeforeNextCheck(Duration.ZERO));
    assertEquals(Duration.ofMillis(30), Patience.pauseBeforeNextCheck(Duration.ofMillis(3)));
    assertEquals(Duration.ofMillis(100), Patience.pauseBeforeNextCheck(Duration.ofMinutes(1)));
  }

  @Test
  void theLimitIsMinutes() {
    assertTrue(Patience.limit().compareTo(Duration.ofMinutes(2)) >= 0, Patience.limit()::toString);
  }
}
