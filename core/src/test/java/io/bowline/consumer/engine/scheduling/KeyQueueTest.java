// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class KeyQueueTest {
  private final AssignedLaneState lane = new AssignedLaneState(0);
  private final KeyQueue queue = new KeyQueue(null, lane);

  @Test
  void aMessageThatArrivesJustAfterAllWereDeferredGoesFirstAndOnlyOnce() {
    InFlightMessage deferred = Arrivals.of(lane, "a", 0);
    InFlightMessage arrived = Arrivals.of(lane, "a", 0);
    queue.messages.add(deferred);
    assertFalse(queue.tryDeferFront());
    queue.messages.add(arrived);

    assertTrue(queue.tryContinueWithoutPause());
    assertEquals(List.of(arrived, deferred), List.copyOf(queue.messages));
  }
}
