// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class SendOutcomeCounterTest {

  @Test
  void aFailedSendIsNoFigure() {
    SendOutcomeCounter tally = new SendOutcomeCounter();
    tally.recordConfirm();
    tally.recordFailure(new IllegalStateException("lost"));
    Exception refused =
        assertThrows(
            IllegalStateException.class, () -> tally.awaitAllConfirmed(2, Duration.ofSeconds(1)));
    assertEquals("java.lang.IllegalStateException: lost", String.valueOf(refused.getCause()));
  }
}
