// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import org.junit.jupiter.api.Test;

final class MessageAttemptStateTest {
  private final MessageAttemptState attempts = new MessageAttemptState();
  private final IOException failure = new IOException("planned");

  @Test
  void aFailureUsesAnAttemptUnlessItIsADeferralOrAnOutage() {
    attempts.recordDeferral(failure);
    attempts.recordFailure(failure, false);
    assertEquals(0, attempts.usedAttempts());
    assertEquals(1, attempts.nextAttemptNumber(1));
    assertFalse(attempts.hasNoFailureOrDeferral());
    assertTrue(attempts.blocksKey());

    attempts.recordFailure(failure, true);
    assertEquals(1, attempts.usedAttempts());
    assertEquals(1, attempts.lastAttemptNumber(1));
    assertEquals(2, attempts.nextAttemptNumber(1));
  }

  @Test
  void aMessageThatLeavesAFailedBatchHasAllItsAttempts() {
    attempts.recordFailedCall(true);
    attempts.setAttemptsCountedByStore(1);
    attempts.recordFailureInBatch(failure);

    assertEquals(0, attempts.usedAttempts());
    assertEquals(1, attempts.usedAttemptsWithLastCall());
    assertEquals(1, attempts.batchSizeLimit());
    assertFalse(attempts.blocksKey());
    assertSame(failure, attempts.takeFailureInBatch());
    assertNull(attempts.takeFailureInBatch());
  }

  @Test
  void theCountOfAStoreAppliesIfItIsHigher() {
    attempts.recordFailure(failure, true);
    attempts.setAttemptsCountedByStore(4);
    assertEquals(4, attempts.usedAttempts());
    attempts.decrementAttemptsCountedByStore();
    assertEquals(3, attempts.usedAttempts());
    assertEquals(3, attempts.nextAttemptNumber(1));
  }

  @Test
  void aDeliveryThatNeverReachedTheHandlerIsNoAttempt() {
    attempts.setDeliveriesWithoutCall(2);
    assertEquals(1, attempts.nextAttemptNumber(3));
    assertEquals(2, attempts.nextAttemptNumber(4));
  }

  /** Their back-offs grow by these counts, and health reports the message. */
  @Test
  void deferralsAndFailedDeadLettersAreCounted() {
    attempts.recordDeferral(failure);
    assertEquals(1, attempts.consecutiveDeferrals());
    assertTrue(attempts.blocksKey());
    assertFalse(attempts.awaitsDeadLetterResend());

    assertEquals(1, attempts.countFailedDeadLetter());
    assertTrue(attempts.awaitsDeadLetterResend());
  }
}
