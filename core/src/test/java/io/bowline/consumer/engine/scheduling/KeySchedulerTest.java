// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

class KeySchedulerTest {
  private final KeyScheduler scheduler = new KeyScheduler(1);
  private final AssignedLaneState lane = new AssignedLaneState(0);

  @Test
  void oneKeyIsOneLineInTheOrderOfArrival() {
    InFlightMessage first = Arrivals.of(lane, "a", 0);
    InFlightMessage second = Arrivals.of(lane, "a", 0);
    KeyQueue queue = scheduler.add(first).orElseThrow();
    assertEquals(Optional.empty(), scheduler.add(second));
    assertSame(first, scheduler.front(queue));
    assertSame(first, scheduler.front(queue));
    scheduler.removeFront(queue);
    assertSame(second, scheduler.front(queue));
    scheduler.removeFront(queue);
    assertNull(scheduler.front(queue));
  }

  @Test
  void anIdleLineMustBeStartedAgain() {
    KeyQueue queue = scheduler.add(Arrivals.of(lane, "a", 0)).orElseThrow();
    scheduler.removeFront(queue);
    assertEquals(Optional.empty(), scheduler.add(Arrivals.of(lane, "a", 0)), "not seen idle yet");
    scheduler.removeFront(queue);
    assertNull(scheduler.front(queue));
    assertTrue(scheduler.add(Arrivals.of(lane, "a", 0)).isPresent());
  }

  @Test
  void eachKeyIsALineOfItsOwn() {
    assertTrue(scheduler.add(Arrivals.of(lane, "a", 0)).isPresent());
    assertTrue(scheduler.add(Arrivals.of(lane, "b", 0)).isPresent());
  }

  @Test
  void aKeyIsOneLineThroughTheAssignmentsOfItsLaneAndStaleWorkIsDropped() {
    InFlightMessage running = Arrivals.of(lane, "a", 0);
    KeyQueue queue = scheduler.add(running).orElseThrow();
    scheduler.add(Arrivals.of(lane, "a", 0));
    lane.close();
    InFlightMessage fresh = Arrivals.of(new AssignedLaneState(0), "a", 0);
    assertEquals(Optional.empty(), scheduler.add(fresh));
    assertSame(running, scheduler.front(queue));
    scheduler.removeFront(queue);
    assertSame(fresh, scheduler.front(queue));
  }

  @Test
  void aPauseEndsOnce() {
    KeyQueue queue = scheduler.add(Arrivals.of(lane, "a", 0)).orElseThrow();
    int first = scheduler.pause(queue).orElseThrow();
    assertEquals(Optional.empty(), scheduler.add(Arrivals.of(lane, "a", 0)));
    assertTrue(scheduler.resume(queue, first));
    assertFalse(scheduler.resume(queue, first));
    int second = scheduler.pause(queue).orElseThrow();
    assertFalse(scheduler.resume(queue, first));
    assertTrue(scheduler.resume(queue, second));
  }

  @Test
  void laterMessagesPassOneThatIsOutOfTurnUntilOneSucceeds() {
    InFlightMessage[] works = works(4);
    KeyQueue queue = queue(works);
    assertTrue(scheduler.tryDeferFront(queue));
    assertSame(works[1], scheduler.front(queue));
    assertTrue(scheduler.tryDeferFront(queue));
    assertSame(works[2], scheduler.front(queue));
    assertSame(works[0], scheduler.advanceToNextMessage(queue));
    assertTrue(scheduler.tryDeferFront(queue));
    assertSame(works[1], scheduler.front(queue));
    assertSame(works[0], scheduler.advanceToNextMessage(queue));
    assertSame(works[3], scheduler.advanceToNextMessage(queue), "in the order of arrival");
    assertNull(scheduler.advanceToNextMessage(queue));
  }

  @Test
  void afterOneIsDoneEachDeferredMessageIsTriedAgain() {
    InFlightMessage[] works = works(3);
    KeyQueue queue = queue(works);
    assertTrue(scheduler.tryDeferFront(queue));
    assertTrue(scheduler.tryDeferFront(queue));
    scheduler.removeFront(queue);
    assertSame(works[0], scheduler.front(queue));
    assertTrue(scheduler.tryDeferFront(queue));
    assertSame(works[1], scheduler.front(queue));
  }

  @Test
  void onceAllLetOthersPassTheyWaitInTheOrderOfArrival() {
    InFlightMessage[] works = works(3);
    KeyQueue queue = queue(works);
    assertTrue(scheduler.tryDeferFront(queue));
    assertTrue(scheduler.tryDeferFront(queue));
    assertFalse(scheduler.tryDeferFront(queue));
    int pause = scheduler.pause(queue).orElseThrow();
    assertTrue(scheduler.resume(queue, pause));
    assertSame(works[0], scheduler.front(queue));
    assertTrue(scheduler.tryDeferFront(queue), "each has its turn again");
    assertSame(works[1], scheduler.front(queue));
    assertTrue(scheduler.tryDeferFront(queue));
    assertSame(works[2], scheduler.front(queue));
  }

  @Test
  void anArrivalRunsAtOnceWhileAllOthersAreDeferred() {
    InFlightMessage[] works = works(2);
    KeyQueue queue = queue(works);
    assertTrue(scheduler.tryDeferFront(queue));
    assertFalse(scheduler.tryDeferFront(queue));
    int pause = scheduler.pause(queue).orElseThrow();
    InFlightMessage fresh = Arrivals.of(lane, "a", 0);
    assertSame(queue, scheduler.add(fresh).orElseThrow());
    assertFalse(scheduler.resume(queue, pause));
    assertSame(fresh, scheduler.front(queue));
    assertEquals(Optional.empty(), scheduler.add(Arrivals.of(lane, "a", 0)), "it is run already");
    assertSame(works[0], scheduler.advanceToNextMessage(queue));
  }

  @Test
  void anArrivalJustBeforeThePauseRunsAtOnce() {
    InFlightMessage[] works = works(2);
    KeyQueue queue = queue(works);
    assertTrue(scheduler.tryDeferFront(queue));
    assertFalse(scheduler.tryDeferFront(queue));
    InFlightMessage fresh = Arrivals.of(lane, "a", 0);
    assertEquals(Optional.empty(), scheduler.add(fresh));
    assertEquals(OptionalInt.empty(), scheduler.pause(queue));
    assertSame(fresh, scheduler.front(queue));
    assertSame(works[0], scheduler.advanceToNextMessage(queue), "in the order of arrival");
  }

  @Test
  void arrivalsDoNotPutOffTheRetryOfThoseThatWait() {
    InFlightMessage[] works = works(1);
    KeyQueue queue = queue(works);
    assertFalse(scheduler.tryDeferFront(queue));
    int first = scheduler.pause(queue).orElseThrow();
    assertSame(queue, scheduler.add(Arrivals.of(lane, "a", 0)).orElseThrow());
    assertFalse(scheduler.tryDeferFront(queue));
    int second = scheduler.pause(queue).orElseThrow();
    assertTrue(scheduler.resume(queue, first));
    assertFalse(scheduler.resume(queue, second));
    assertSame(works[0], scheduler.front(queue));
    assertTrue(scheduler.tryDeferFront(queue), "each has its turn again");
  }

  @Test
  void aRetryThatIsDueWhileAnArrivalRunsFollowsIt() {
    InFlightMessage[] works = works(1);
    KeyQueue queue = queue(works);
    assertFalse(scheduler.tryDeferFront(queue));
    int pause = scheduler.pause(queue).orElseThrow();
    assertSame(queue, scheduler.add(Arrivals.of(lane, "a", 0)).orElseThrow());
    assertFalse(scheduler.resume(queue, pause));
    assertFalse(scheduler.tryDeferFront(queue));
    assertEquals(OptionalInt.empty(), scheduler.pause(queue));
    assertSame(works[0], scheduler.front(queue));
    assertTrue(scheduler.tryDeferFront(queue), "each has its turn again");
    assertFalse(scheduler.tryDeferFront(queue));
    assertTrue(scheduler.pause(queue).isPresent(), "only once");
  }

  @Test
  void noMessagePassesOneThatWaitsForARetry() {
    InFlightMessage[] works = works(2);
    KeyQueue queue = queue(works);
    assertTrue(scheduler.tryDeferFront(queue));
    assertSame(works[0], scheduler.advanceToNextMessage(queue));
    assertTrue(scheduler.pause(queue).isPresent());
    assertEquals(Optional.empty(), scheduler.add(Arrivals.of(lane, "a", 0)));
    assertSame(works[0], scheduler.front(queue));
  }

  @Test
  void noMessagePassesABatch() {
    KeyScheduler batches = new KeyScheduler(2);
    KeyQueue queue = batches.add(Arrivals.of(lane, "a", 0)).orElseThrow();
    batches.add(Arrivals.of(lane, "a", 0));
    assertFalse(batches.tryDeferFront(queue));
  }

  private InFlightMessage[] works(int count) {
    InFlightMessage[] works = new InFlightMessage[count];
    Arrays.setAll(works, _ -> Arrivals.of(lane, "a", 0));
    return works;
  }

  private KeyQueue queue(InFlightMessage... works) {
    KeyQueue queue = scheduler.add(works[0]).orElseThrow();
    for (int at = 1; at < works.length; at++) {
      assertEquals(Optional.empty(), scheduler.add(works[at]));
    }
    return queue;
  }

  @Test
  void nobodyWaitsForATryThatWillNotBe() {
    KeyQueue queue = scheduler.add(Arrivals.of(lane, "a", 0)).orElseThrow();
    int pause = scheduler.pause(queue).orElseThrow();
    lane.close();
    assertSame(queue, scheduler.add(Arrivals.of(new AssignedLaneState(0), "a", 0)).orElseThrow());
    assertFalse(scheduler.resume(queue, pause));
    assertEquals(OptionalInt.empty(), scheduler.pause(queue));
  }

  @Test
  void messagesWithoutKeyAreEachALine() {
    KeyQueue one = scheduler.add(Arrivals.of(lane, null, 0)).orElseThrow();
    KeyQueue two = scheduler.add(Arrivals.of(lane, null, 0)).orElseThrow();
    assertNotSame(one, two);
    scheduler.removeFront(one);
    assertNull(scheduler.front(one));
  }

  @Test
  void anEmptyKeyIsAKey() {
    assertTrue(scheduler.add(Arrivals.of(lane, "", 0)).isPresent());
    assertEquals(Optional.empty(), scheduler.add(Arrivals.of(lane, "", 0)));
  }

  @Test
  void aBatchIsTheFrontOfItsKeyWithinTheLimitsAndFromOneLane() {
    InFlightMessage first = Arrivals.of(lane, "a", 0);
    InFlightMessage second = Arrivals.of(lane, "a", 0);
    InFlightMessage ofOtherLane = Arrivals.of(new AssignedLaneState(1), "a", 0);
    List<KeyQueue> idle =
        scheduler.add(List.of(first, second, ofOtherLane, Arrivals.of(lane, "a", 0)));
    first.sizeBytes = 10;
    second.sizeBytes = 10;
    assertEquals(1, idle.size());
    KeyQueue queue = idle.getFirst();

    assertEquals(List.of(first, second), scheduler.peekFirstMessages(queue, 9, 99));
    assertEquals(List.of(first, second), scheduler.peekFirstMessages(queue, 2, 20));
    assertEquals(List.of(first), scheduler.peekFirstMessages(queue, 1, 99));
    assertEquals(List.of(first), scheduler.peekFirstMessages(queue, 9, 0));
  }

  /** A message that joined a queue which has ended would never be handled. */
  @Test
  void messagesWithoutKeyJoinABatchOnlyUntilItIsFullOrHasBegun() {
    KeyScheduler batches = new KeyScheduler(2);
    assertTrue(batches.add(Arrivals.of(lane, null, 0)).isPresent());
    assertEquals(Optional.empty(), batches.add(Arrivals.of(lane, null, 0)));
    InFlightMessage third = Arrivals.of(lane, null, 0);
    KeyQueue begun = batches.add(third).orElseThrow();
    assertSame(third, batches.front(begun));

    assertNotSame(begun, batches.add(Arrivals.of(lane, null, 0)).orElseThrow());
  }

  @Test
  void aMessageThatFinishedInABatchIsNotHandledAgain() {
    InFlightMessage[] works = works(3);
    KeyQueue queue = queue(works);
    works[1].finish(ProcessingOutcome.HANDLED);
    assertSame(works[2], scheduler.advanceToNextMessage(queue));
  }

  @Test
  void aQueueContinuesAtItsFrontAfterAnInternalFailure() {
    InFlightMessage[] works = works(2);
    assertSame(works[0], scheduler.resetAfterEngineFailure(queue(works)));
  }
}
