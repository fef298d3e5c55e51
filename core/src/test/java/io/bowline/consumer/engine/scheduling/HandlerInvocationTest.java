// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.AbstractList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HandlerInvocationTest {
  private static final List<InFlightMessage> TOO_MANY =
      new AbstractList<>() {
        @Override
        public InFlightMessage get(int index) {
          throw new OutOfMemoryError("a test");
        }

        @Override
        public int size() {
          return 1;
        }
      };

  private final AssignedLaneState lane = new ConsumerMessageBuffer().getOrCreateLane(0);

  /** Its caller passes such a queue on, which would then have two owners. */
  @Test
  void aQueueWhoseMessagesFindNoMemoryDoesNotJoin() {
    HandlerInvocation call =
        new HandlerInvocation(new KeyQueue("a", lane), Arrivals.of(lane, "a", 0));
    KeyQueue second = new KeyQueue("b", lane);
    call.add(second, List.of(Arrivals.of(lane, "b", 0)));

    assertThrows(OutOfMemoryError.class, () -> call.add(new KeyQueue("c", lane), TOO_MANY));
    assertThrows(OutOfMemoryError.class, () -> call.add(call.queue, TOO_MANY));

    assertEquals(List.of(second), call.otherQueuesInBatch());
    assertEquals(2, call.size());
  }
}
