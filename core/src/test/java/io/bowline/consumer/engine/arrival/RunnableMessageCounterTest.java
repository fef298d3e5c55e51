// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.arrival;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.engine.scheduling.Arrivals;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A broker with a prefetch must deliver more of a lane whose messages cannot be finished. */
class RunnableMessageCounterTest {
  private static final Instant NOW = Instant.EPOCH;

  private final ConsumerMessageBuffer held = new ConsumerMessageBuffer();
  private final AssignedLaneState lane = held.getOrCreateLane(3);
  private final RunnableMessageCounter runnable = new RunnableMessageCounter(() -> 2);

  /** One message for each letter, which is its key; "-" has none. */
  private List<InFlightMessage> arrive(String keys) {
    lane.roomForMessages = 1;
    List<InFlightMessage> messages =
        Stream.of(keys.split(""))
            .map(key -> Arrivals.of(lane, key.equals("-") ? null : key, 0))
            .toList();
    messages.forEach(held::addArrived);
    return messages;
  }

  private boolean isStarved(Instant now) {
    return runnable.findStarvedLanes(held.allLanes(), now).equals(Set.of(3));
  }

  @Test
  void aWaitingMessageBlocksOnlyTheLaterOnesOfItsKey() {
    List<InFlightMessage> messages = arrive("aabbc--");
    messages.getFirst().attempts.blockKey();
    messages.get(2).awaitsRetryStore = true;
    messages.get(5).attempts.blockKey();

    assertEquals(2, RunnableMessageCounter.countInLane(lane));
  }

  @Test
  void aLaneIsStarvedWhileItHasFewerMessagesThanHandlers() {
    arrive("a");
    assertTrue(isStarved(NOW));

    arrive("a");
    assertFalse(isStarved(NOW));
    assertFalse(isStarved(NOW.plusSeconds(60)), "waiting for a handler blocks no key");
  }

  @Test
  void aLaneFullOfAFailingKeyIsStarvedWhileItHasRoomAndHandlersLackWork() {
    arrive("aaab").getFirst().attempts.blockKey();
    assertTrue(isStarved(NOW));

    lane.roomForMessages = 0;
    assertFalse(isStarved(NOW));

    arrive("c");
    assertFalse(isStarved(NOW));
  }

  @Test
  void aLongCallBlocksItsKeyAsARetryDoes() {
    arrive("aaa").getFirst().toggleRunning();

    assertFalse(isStarved(NOW));
    assertFalse(isStarved(NOW.plusSeconds(5)));
    assertTrue(isStarved(NOW.plusSeconds(6)));
  }
}
