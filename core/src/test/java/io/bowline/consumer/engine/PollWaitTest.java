// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class PollWaitTest {
  @Test
  void theWaitIsShortOnlyWhileHandlersRun() {
    PollWait wait = new PollWait(false);
    assertEquals(PollWait.IDLE, wait.next(0));
    wait.delivered();
    assertEquals(PollWait.BUSY, wait.next(1));
  }

  @Test
  void aBrokerThatWaitsForSettlementsHearsOfQuickHandlersSoonAndOfSlowOnesLater() {
    PollWait wait = new PollWait(true);
    wait.delivered();
    for (int i = 0; i < PollWait.EAGER_POLLS; i++) {
      assertEquals(PollWait.EAGER, wait.next(1));
    }
    assertEquals(PollWait.BUSY, wait.next(1));
    wait.delivered();
    assertEquals(PollWait.EAGER, wait.next(1));
  }
}
