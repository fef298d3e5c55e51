// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.bowline.engine.machine.Machine;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A queue that is passed on has exactly one owner afterwards. */
class KeyQueueOperationsTest {
  private final KeyScheduler scheduler = new KeyScheduler(1);
  private final AssignedLaneState lane = new AssignedLaneState(0);
  private final HandlerThreadPool threads =
      new HandlerThreadPool(Machine.REAL, "test", 1, Thread::new);
  private final KeyQueueOperations steps =
      new KeyQueueOperations(scheduler, new ReadyKeyDispatcher(() -> 4, false), threads);
  private final InFlightMessage front = Arrivals.of(lane, "a", 0);
  private final KeyQueue queue = scheduler.add(front).orElseThrow();

  @AfterEach
  void stop() {
    threads.stop();
  }

  private List<KeyQueue> takeReady() {
    return Stream.generate(() -> steps.readyKeys().takeNextQueue(false))
        .takeWhile(Objects::nonNull)
        .toList();
  }

  @Test
  void aKeySpendsNoDelayForAMessageOfARevokedLane() {
    lane.close();

    steps.pause(queue, front, Duration.ofHours(1));

    assertEquals(List.of(queue), takeReady());
  }

  @Test
  void aKeyContinuesBehindADroppedMessage() {
    InFlightMessage redelivered = Arrivals.of(new AssignedLaneState(0), "a", 0);
    scheduler.add(redelivered);

    steps.dropFirstMessage(queue);

    assertEquals(List.of(queue), takeReady());
    assertSame(redelivered, scheduler.front(queue));
  }

  @Test
  void aStepThatThrowsLeavesItsMessageToBeTriedAgain() {
    steps.runStep(
        queue,
        () -> {
          front.tryBeginWork();
          front.toggleRunning();
          throw new IllegalStateException("made by the test");
        });

    assertEquals(List.of(queue), takeReady());
    assertSame(front, scheduler.front(queue));
    assertFalse(front.isRunning());
    assertEquals(0, lane.runningCount());
  }

  @Test
  void joinedQueuesAreReleasedOnceAndKeepTheirUnfinishedMessages() {
    InFlightMessage finished = Arrivals.of(lane, "b", 0);
    InFlightMessage unfinished = Arrivals.of(lane, "c", 0);
    List<KeyQueue> joined = scheduler.add(List.of(finished, unfinished));
    HandlerInvocation call = new HandlerInvocation(queue, front);
    call.add(joined.get(0), List.of(finished));
    call.add(joined.get(1), List.of(unfinished));
    finished.finish(ProcessingOutcome.HANDLED);

    steps.releaseOtherQueuesInBatch(call);
    steps.releaseOtherQueuesInBatch(call);

    assertEquals(List.of(joined.get(1)), takeReady());
    assertSame(unfinished, scheduler.front(joined.get(1)));
  }
}
