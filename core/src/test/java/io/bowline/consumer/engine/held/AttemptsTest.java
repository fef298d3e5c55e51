// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.held;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import org.junit.jupiter.api.Test;

final class AttemptsTest {
  private final Attempts attempts = new Attempts();
  private final IOException failure = new IOException("planned");

  @Test
  void aFailureUsesAnAttemptUnlessItIsADeferralOrAnOutage() {
    attempts.deferred(failure);
    attempts.failed(failure, false);
    assertEquals(0, attempts.counted());
    assertEquals(1, attempts.next(1));
    assertFalse(attempts.isFresh());
    assertTrue(attempts.blocksKey());

    attempts.failed(failure, true);
    assertEquals(1, attempts.counted());
    assertEquals(1, attempts.last(1));
    assertEquals(2, attempts.next(1));
  }

  @Test
  void aMessageThatLeavesAFailedBatchHasAllItsAttempts() {
    attempts.failedBehindAnother(true);
    attempts.recorded(1);
    attempts.failedInBatch(failure);

    assertEquals(0, attempts.counted());
    assertEquals(1, attempts.countedWithLastCall());
    assertEquals(1, attempts.callLimit());
    assertFalse(attempts.blocksKey());
    assertSame(failure, attempts.takeFailureInBatch());
    assertNull(attempts.takeFailureInBatch());
  }

  @Test
  void theCountOfAStoreAppliesIfItIsHigher() {
    attempts.failed(failure, true);
    attempts.recorded(4);
    assertEquals(4, attempts.counted());
    attempts.forgiveRecorded();
    assertEquals(3, attempts.counted());
    assertEquals(3, attempts.next(1));
  }

  @Test
  void aDeliveryThatNeverReachedTheHandlerIsNoAttempt() {
    attempts.deliveredUnseen(2);
    assertEquals(1, attempts.next(3));
    assertEquals(2, attempts.next(4));
  }

  /** Their back-offs grow by these counts, and health reports the message. */
  @Test
  void deferralsAndFailedDeadLettersAreCounted() {
    attempts.deferred(failure);
    assertEquals(1, attempts.deferrals());
    assertTrue(attempts.blocksKey());
    assertFalse(attempts.awaitsDeadLetter());

    assertEquals(1, attempts.deadLetterFailed());
    assertTrue(attempts.awaitsDeadLetter());
  }
}
