// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class PublicationTest {

  @Test
  void anOutcomeGivesItsRoomBackOnceEvenIfTheCallerCancelled() {
    Outstanding outstanding = new Outstanding(1, 10);
    assertNull(outstanding.acquireOrDescribeLimit(1));
    Publication publication = new Publication(Messages.message("m"), 0, outstanding, () -> false);
    publication.outcome().cancel(true);
    assertFalse(outstanding.awaitDrained(Duration.ZERO), "the broker has not answered");
    publication.confirm();
    publication.toTimedOutPlaceholder().confirm();
    assertTrue(outstanding.awaitDrained(Duration.ZERO));
    assertNull(outstanding.acquireOrDescribeLimit(1));
    assertNotNull(outstanding.acquireOrDescribeLimit(1));
  }

  @Test
  void bytesAreBoundedToo() {
    Outstanding outstanding = new Outstanding(100, 10);
    assertNull(outstanding.acquireOrDescribeLimit(6));
    assertEquals("10 bytes", outstanding.acquireOrDescribeLimit(5));
    outstanding.release(6);
    assertNull(outstanding.acquireOrDescribeLimit(5));
  }

  @Test
  void theReserveIsBoundedAndOnlyForLanesThatDidNotUseUpTheLimit() {
    Outstanding outstanding = new Outstanding(8, 1000);
    for (int i = 0; i < 8; i++) {
      assertNull(outstanding.acquireOrDescribeLimit(1));
    }
    assertNotNull(outstanding.acquireOrDescribeLimit(1));
    assertFalse(outstanding.tryAcquireReserve(1, OptionalLong.of(5), 10));
    assertTrue(outstanding.tryAcquireReserve(1, OptionalLong.empty(), 11));
    assertTrue(outstanding.tryAcquireReserve(1, OptionalLong.of(11), 12));
    assertFalse(outstanding.tryAcquireReserve(1, OptionalLong.of(11), 13));
  }
}
