// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.held;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Which messages are worked on together. */
class KeySchedulerBatchTest {
  private final KeyScheduler scheduler = new KeyScheduler(3);
  private final LaneMessages lane = new LaneMessages(0);

  private InFlightMessage work(@Nullable String key) {
    return Arrivals.of(lane, key, 0);
  }

  private InFlightMessage front(KeyQueue queue) {
    return Objects.requireNonNull(scheduler.front(queue));
  }

  @Test
  void aBatchHasTheAvailableMessagesUpToItsLimit() {
    List<InFlightMessage> works = List.of(work("a"), work("a"), work("a"), work("a"), work("a"));
    KeyQueue queue = scheduler.add(works.get(0)).orElseThrow();
    works.subList(1, 5).forEach(scheduler::add);
    assertSame(works.get(0), front(queue));
    assertEquals(works.subList(1, 3), front(queue).followers);
    scheduler.done(queue);
    assertSame(works.get(3), front(queue));
    assertEquals(works.subList(4, 5), front(queue).followers);
    scheduler.done(queue);
    assertNull(scheduler.front(queue));
  }

  @Test
  void aBatchThatIsTriedAgainIsTheSame() {
    KeyQueue queue = scheduler.add(work("a")).orElseThrow();
    InFlightMessage second = work("a");
    scheduler.add(second);
    front(queue).failed();
    scheduler.add(work("a"));
    assertEquals(List.of(second), front(queue).followers);
    assertEquals(1, second.calls);
  }

  @Test
  void oneThatFailedAloneIsTriedAgainAlone() {
    InFlightMessage first = work("a");
    KeyQueue queue = scheduler.add(first).orElseThrow();
    front(queue).failed();
    scheduler.add(work("a"));
    assertSame(first, front(queue));
    assertEquals(List.of(), front(queue).followers);
  }

  @Test
  void aSplitBatchRunsOneByOneInOrder() {
    List<InFlightMessage> works = List.of(work("a"), work("a"), work("a"));
    KeyQueue queue = scheduler.add(works.get(0)).orElseThrow();
    works.subList(1, 3).forEach(scheduler::add);
    front(queue).failed();
    InFlightMessage later = work("a");
    scheduler.add(later);
    scheduler.takeApart(queue);
    for (InFlightMessage expected : works) {
      InFlightMessage front = front(queue);
      assertSame(expected, front);
      assertEquals(List.of(), front.followers);
      assertEquals(0, front.countedCalls());
      assertEquals(2, front.attempt().attempt());
      scheduler.done(queue);
    }
    assertSame(later, front(queue));
  }

  @Test
  void messagesOfTwoAssignmentsAreNotTogether() {
    KeyQueue queue = scheduler.add(work("a")).orElseThrow();
    InFlightMessage fresh = Arrivals.of(new LaneMessages(0), "a", 0);
    scheduler.add(fresh);
    assertEquals(List.of(), front(queue).followers);
    scheduler.done(queue);
    assertSame(fresh, front(queue));
  }

  @Test
  void messagesWithoutKeyGatherByLaneUntilTheirBatchBegins() {
    InFlightMessage first = work(null);
    InFlightMessage second = work(null);
    KeyQueue queue = scheduler.add(first).orElseThrow();
    assertEquals(Optional.empty(), scheduler.add(second));
    assertTrue(scheduler.add(Arrivals.of(new LaneMessages(1), null, 0)).isPresent());
    assertSame(first, front(queue));
    assertEquals(List.of(second), front(queue).followers);
    KeyQueue next = scheduler.add(work(null)).orElseThrow();
    assertNotSame(queue, next);
    scheduler.done(queue);
    assertNull(scheduler.front(queue));
  }

  @Test
  void aFullBatchWithoutKeyIsFollowedByAnother() {
    KeyQueue queue = scheduler.add(work(null)).orElseThrow();
    assertTrue(scheduler.add(work(null)).isEmpty());
    assertTrue(scheduler.add(work(null)).isEmpty());
    assertTrue(scheduler.add(work(null)).isPresent());
    assertEquals(2, front(queue).followers.size());
  }

  /** Its worker failed between reporting it and removing it from the queue. */
  @Test
  void aFinishedMessageFormsNoBatch() {
    InFlightMessage first = work("a");
    KeyQueue queue = scheduler.add(first).orElseThrow();
    assertSame(first, front(queue));
    first.finish();
    InFlightMessage second = work("a");
    scheduler.add(second);
    assertSame(first, front(queue));
    scheduler.done(queue);
    assertSame(second, front(queue));
  }
}
