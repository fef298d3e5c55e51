// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.arrival;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class PollTimeoutPolicyTest {
  @Test
  void theWaitIsShortOnlyWhileHandlersRun() {
    PollTimeoutPolicy wait = new PollTimeoutPolicy(false);
    assertEquals(PollTimeoutPolicy.IDLE_WAIT, wait.nextWait(0));
    wait.onDeliveries();
    assertEquals(PollTimeoutPolicy.BUSY_WAIT, wait.nextWait(1));
  }

  @Test
  void aBrokerThatWaitsForSettlementsHearsOfQuickHandlersSoonAndOfSlowOnesLater() {
    PollTimeoutPolicy wait = new PollTimeoutPolicy(true);
    wait.onDeliveries();
    for (int i = 0; i < PollTimeoutPolicy.SHORT_POLLS_AFTER_DELIVERY; i++) {
      assertEquals(PollTimeoutPolicy.WAIT_AFTER_DELIVERY, wait.nextWait(1));
    }
    assertEquals(PollTimeoutPolicy.BUSY_WAIT, wait.nextWait(1));
    wait.onDeliveries();
    assertEquals(PollTimeoutPolicy.WAIT_AFTER_DELIVERY, wait.nextWait(1));
  }
}
