// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.batch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Postponed;
import io.bowline.consumer.Unprocessable;
import io.bowline.consumer.engine.disposition.DeadLetterCoordinator;
import io.bowline.consumer.engine.disposition.FailureHandler;
import io.bowline.consumer.engine.disposition.FailureHandlingComponents;
import io.bowline.consumer.engine.disposition.FailurePolicy;
import io.bowline.consumer.engine.disposition.OutOfTurnResender;
import io.bowline.consumer.engine.diversion.DiversionChain;
import io.bowline.consumer.engine.failure.HandlerFailureClassifier;
import io.bowline.consumer.engine.scheduling.Arrivals;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.consumer.engine.scheduling.HandlerThreadPool;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import io.bowline.consumer.engine.scheduling.KeyQueueOperations;
import io.bowline.consumer.engine.scheduling.KeyScheduler;
import io.bowline.consumer.engine.scheduling.ReadyKeyDispatcher;
import io.bowline.engine.machine.Machine;
import io.bowline.retry.Retry;
import io.bowline.transport.ScriptedTransport;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Which messages are worked on together. */
class SingleKeyBatcherTest {
  private final KeyScheduler scheduler = new KeyScheduler(3);
  private final AssignedLaneState lane = new AssignedLaneState(0);
  private final HandlerThreadPool threads =
      new HandlerThreadPool(Machine.REAL, "test", 1, Thread::new);
  private final KeyQueueOperations steps =
      new KeyQueueOperations(scheduler, new ReadyKeyDispatcher(() -> 1, false), threads);
  private final FailureHandlingComponents rules =
      new FailureHandlingComponents(
          new FailurePolicy(Retry.attempts(3), HandlerFailureClassifier.DEFAULT, false, null),
          null,
          null,
          null,
          new Random(1));
  private final HandlerCallBatcher batches =
      new SingleKeyBatcher(
          3,
          steps,
          new DiversionChain(List.of()),
          new FailureHandler(
              steps,
              rules,
              new DeadLetterCoordinator(steps, rules),
              new OutOfTurnResender(new ScriptedTransport().connected(), "test", steps),
              null));

  @AfterEach
  void stop() {
    threads.stop();
  }

  private HandlerInvocation call(KeyQueue queue) {
    HandlerInvocation call = new HandlerInvocation(queue, front(queue));
    batches.fillBatch(call);
    return call;
  }

  private List<InFlightMessage> followers(KeyQueue queue) {
    return call(queue).messages().stream().skip(1).toList();
  }

  private void finish(KeyQueue queue) {
    call(queue).finish();
    scheduler.advanceToNextMessage(queue);
  }

  private InFlightMessage work(@Nullable String key) {
    return Arrivals.of(lane, key, 0);
  }

  private InFlightMessage front(KeyQueue queue) {
    return Objects.requireNonNull(scheduler.front(queue));
  }

  @Test
  void aBatchHasTheAvailableMessagesUpToItsLimit() {
    List<InFlightMessage> works = List.of(work("a"), work("a"), work("a"), work("a"), work("a"));
    KeyQueue queue = scheduler.add(works.getFirst()).orElseThrow();
    works.subList(1, 5).forEach(scheduler::add);
    assertSame(works.getFirst(), front(queue));
    assertEquals(works.subList(1, 3), followers(queue));
    finish(queue);
    assertSame(works.get(3), front(queue));
    assertEquals(works.subList(4, 5), followers(queue));
    finish(queue);
    assertNull(scheduler.front(queue));
  }

  @Test
  void aBatchThatIsTriedAgainIsTheSame() {
    KeyQueue queue = scheduler.add(work("a")).orElseThrow();
    InFlightMessage second = work("a");
    scheduler.add(second);
    assertTrue(batches.tryHandleFailure(call(queue), new Exception("made by the test"), true));
    scheduler.add(work("a"));
    assertEquals(List.of(second), followers(queue));
    assertEquals(1, second.attempts.failedCalls());
  }

  @Test
  void oneThatFailedAloneIsTriedAgainAlone() {
    InFlightMessage first = work("a");
    KeyQueue queue = scheduler.add(first).orElseThrow();
    front(queue).attempts.recordFailedCall(true);
    scheduler.add(work("a"));
    assertSame(first, front(queue));
    assertEquals(List.of(), followers(queue));
  }

  @Test
  void aSplitBatchRunsOneByOneInOrder() {
    List<InFlightMessage> works = List.of(work("a"), work("a"), work("a"));
    KeyQueue queue = scheduler.add(works.getFirst()).orElseThrow();
    works.subList(1, 3).forEach(scheduler::add);
    HandlerInvocation failed = call(queue);
    InFlightMessage later = work("a");
    scheduler.add(later);
    assertTrue(batches.tryHandleFailure(failed, new Unprocessable("made by the test"), true));
    for (InFlightMessage expected : works) {
      InFlightMessage front = front(queue);
      assertSame(expected, front);
      assertEquals(List.of(), followers(queue));
      assertEquals(0, front.attempts.usedAttempts());
      assertEquals(2, front.messageForNextAttempt().attempt());
      finish(queue);
    }
    assertSame(later, front(queue));
  }

  @Test
  void messagesOfTwoAssignmentsAreNotTogether() {
    KeyQueue queue = scheduler.add(work("a")).orElseThrow();
    InFlightMessage fresh = Arrivals.of(new AssignedLaneState(0), "a", 0);
    scheduler.add(fresh);
    assertEquals(List.of(), followers(queue));
    finish(queue);
    assertSame(fresh, front(queue));
  }

  @Test
  void messagesWithoutKeyGatherByLaneUntilTheirBatchBegins() {
    InFlightMessage first = work(null);
    InFlightMessage second = work(null);
    KeyQueue queue = scheduler.add(first).orElseThrow();
    assertEquals(Optional.empty(), scheduler.add(second));
    assertTrue(scheduler.add(Arrivals.of(new AssignedLaneState(1), null, 0)).isPresent());
    assertSame(first, front(queue));
    assertEquals(List.of(second), followers(queue));
    KeyQueue next = scheduler.add(work(null)).orElseThrow();
    assertNotSame(queue, next);
    finish(queue);
    assertNull(scheduler.front(queue));
  }

  @Test
  void aFullBatchWithoutKeyIsFollowedByAnother() {
    KeyQueue queue = scheduler.add(work(null)).orElseThrow();
    assertTrue(scheduler.add(work(null)).isEmpty());
    assertTrue(scheduler.add(work(null)).isEmpty());
    assertTrue(scheduler.add(work(null)).isPresent());
    assertEquals(2, followers(queue).size());
  }

  @Test
  void aMessageThatArrivesDuringACallIsNotRemovedWithIt() {
    KeyQueue queue = scheduler.add(work("a")).orElseThrow();
    scheduler.add(work("a"));
    HandlerInvocation call = call(queue);
    InFlightMessage later = work("a");
    scheduler.add(later);
    call.finish();
    assertSame(later, scheduler.advanceToNextMessage(queue));
  }

  @Test
  void aPostponedBatchUsesNoAttemptsAndItsFirstMessageCountsTheDeferral() {
    InFlightMessage first = work("a");
    InFlightMessage second = work("a");
    KeyQueue queue = scheduler.add(List.of(first, second)).getFirst();

    assertTrue(
        batches.tryHandleFailure(call(queue), new Postponed("the database is read-only"), true));

    assertEquals(
        List.of(1, 0),
        List.of(first.attempts.consecutiveDeferrals(), second.attempts.consecutiveDeferrals()));
    assertEquals(
        List.of(0, 0), List.of(first.attempts.usedAttempts(), second.attempts.usedAttempts()));
    assertEquals(List.of(second), followers(queue));
  }
}
