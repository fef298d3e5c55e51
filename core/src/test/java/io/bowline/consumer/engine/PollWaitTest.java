// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class PollWaitTest {
  @Test
  void theWaitIsShortOnlyWhileHandlersRun() {
    PollWait wait = new PollWait(false);
    assertEquals(PollWait.IDLE_WAIT, wait.nextWait(0));
    wait.onDeliveries();
    assertEquals(PollWait.BUSY_WAIT, wait.nextWait(1));
  }

  @Test
  void aBrokerThatWaitsForSettlementsHearsOfQuickHandlersSoonAndOfSlowOnesLater() {
    PollWait wait = new PollWait(true);
    wait.onDeliveries();
    for (int i = 0; i < PollWait.SHORT_POLLS_AFTER_DELIVERY; i++) {
      assertEquals(PollWait.WAIT_AFTER_DELIVERY, wait.nextWait(1));
    }
    assertEquals(PollWait.BUSY_WAIT, wait.nextWait(1));
    wait.onDeliveries();
    assertEquals(PollWait.WAIT_AFTER_DELIVERY, wait.nextWait(1));
  }
}
