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

final class RabbitSendTest {

  @Test
  void anOutcomeGivesItsRoomBackOnceEvenIfTheCallerCancelled() {
    OutstandingSendLimit outstanding = new OutstandingSendLimit(1, 10);
    assertNull(outstanding.acquireOrDescribeLimit(1));
    RabbitSend publication = new RabbitSend(Messages.message("m"), 0, outstanding, () -> false);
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
    OutstandingSendLimit outstanding = new OutstandingSendLimit(100, 10);
    assertNull(outstanding.acquireOrDescribeLimit(6));
    assertEquals("10 bytes", outstanding.acquireOrDescribeLimit(5));
    outstanding.release(6);
    assertNull(outstanding.acquireOrDescribeLimit(5));
  }

  @Test
  void theReserveIsBoundedAndOnlyForLanesThatDidNotUseUpTheLimit() {
    OutstandingSendLimit outstanding = new OutstandingSendLimit(8, 1000);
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
