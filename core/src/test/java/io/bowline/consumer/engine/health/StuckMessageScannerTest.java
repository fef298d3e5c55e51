// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.bowline.consumer.engine.health.HealthSnapshot.BlockingMessage;
import io.bowline.consumer.engine.health.HealthSnapshot.InMemorySummary;
import io.bowline.consumer.engine.scheduling.Arrivals;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What is found in memory, look by look. */
class StuckMessageScannerTest {
  private final ConsumerMessageBuffer held = new ConsumerMessageBuffer();
  private final StuckMessageScanner sweep = new StuckMessageScanner();

  private InFlightMessage arrives(int lane) {
    InFlightMessage inFlight = Arrivals.of(held.getOrCreateLane(lane), "k", 1);
    held.addArrived(inFlight);
    return inFlight;
  }

  private InMemorySummary update(long now) {
    sweep.watchRunningOfRemovedLanes(held.takeRunningOfRemovedLanes());
    return sweep.scanMessages(held, List.of(), 7, now);
  }

  private static BlockingMessage there(@Nullable BlockingMessage place) {
    assertNotNull(place);
    return Objects.requireNonNull(place);
  }

  @Test
  void aCallCountsFromTheFirstLookThatSawItAndTheLongestIsReported() {
    InFlightMessage first = arrives(0);
    InFlightMessage second = arrives(1);
    assertNull(update(10).longestRunning());
    first.toggleRunning();
    assertEquals(20, there(update(20).longestRunning()).sinceNanos());
    second.toggleRunning();
    assertEquals(20, there(update(30).longestRunning()).sinceNanos());
    first.toggleRunning();
    InMemorySummary later = update(40);
    assertEquals(30, there(later.longestRunning()).sinceNanos());
    assertEquals(2, later.messages());
    assertEquals(7, later.nonEmptySinceNanos());
  }

  @Test
  void theNextCallOfAMessageIsAnother() {
    InFlightMessage inFlight = arrives(0);
    inFlight.toggleRunning();
    update(10);
    inFlight.toggleRunning();
    inFlight.toggleRunning();
    assertEquals(20, there(update(20).longestRunning()).sinceNanos());
  }

  @Test
  void aFailingMessageCountsThroughItsTriesUntilItIsSettled() {
    InFlightMessage inFlight = arrives(0);
    inFlight.attempts.restore(1, 0);
    update(10);
    inFlight.attempts.restore(5, 0);
    BlockingMessage failing = there(update(50).longestFailing());
    assertEquals(10, failing.sinceNanos());
    assertEquals(5, failing.failedCalls());
    held.removeSettled(inFlight);
    assertNull(update(60).longestFailing());
  }

  @Test
  void laterMessagesOfTheLaneAreCounted() {
    InFlightMessage inFlight = arrives(3);
    inFlight.toggleRunning();
    for (int i = 0; i < 4; i++) {
      held.removeSettled(arrives(3));
    }
    arrives(1);
    BlockingMessage hung = there(update(10).longestRunning());
    assertEquals(4, hung.laterMessageCount());
    assertEquals("message id of orders (lane 3, position 0)", hung.messageDescription());
  }

  @Test
  void aHandlerThatHangsIsSeenAfterItsLaneIsGone() {
    InFlightMessage hung = arrives(0);
    arrives(0);
    hung.toggleRunning();
    update(10);
    held.removeLanes(List.of(0));
    assertEquals(10, there(update(20).longestRunning()).sinceNanos());
    assertNull(hung.nextInLane, "it keeps no other in memory");
    hung.toggleRunning();
    assertNull(update(30).longestRunning());
  }

  @Test
  void settlingInAnyOrderKeepsTheOrderOfTheRest() {
    AssignedLaneState lane = held.getOrCreateLane(0);
    List<InFlightMessage> works = List.of(arrives(0), arrives(0), arrives(0), arrives(0));
    held.removeSettled(works.get(2));
    held.removeSettled(works.get(0));
    assertEquals(works.get(1), lane.oldest());
    assertEquals(works.get(3), works.get(1).nextInLane);
    held.removeSettled(works.get(3));
    assertNull(works.get(1).nextInLane);
    held.removeSettled(works.get(1));
    assertNull(lane.oldest());
    assertEquals(arrives(0), lane.oldest());
  }
}
