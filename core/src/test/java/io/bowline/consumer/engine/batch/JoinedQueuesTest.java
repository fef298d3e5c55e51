// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.batch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Postponed;
import io.bowline.consumer.engine.admission.CallAdmissionGate;
import io.bowline.consumer.engine.diversion.Diversion;
import io.bowline.consumer.engine.diversion.DiversionChain;
import io.bowline.consumer.engine.framework.CallLimits;
import io.bowline.consumer.engine.scheduling.Arrivals;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.consumer.engine.scheduling.HandlerThreadPool;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import io.bowline.consumer.engine.scheduling.KeyQueueOperations;
import io.bowline.consumer.engine.scheduling.KeyScheduler;
import io.bowline.consumer.engine.scheduling.ProcessingOutcome;
import io.bowline.consumer.engine.scheduling.ReadyKeyDispatcher;
import io.bowline.consumer.engine.scheduling.RedeliveryTracker;
import io.bowline.engine.machine.Machine;
import io.bowline.transport.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Each queue that is offered to a batch of several keys has exactly one owner afterwards. */
class JoinedQueuesTest {
  private final Exception postponed = new Postponed("the database is read-only");

  private final KeyScheduler scheduler = new KeyScheduler(1);
  private final AssignedLaneState lane = new AssignedLaneState(0);
  private final HandlerThreadPool threads =
      new HandlerThreadPool(Machine.REAL, "test", 1, Thread::new);
  private final KeyQueueOperations steps =
      new KeyQueueOperations(scheduler, new ReadyKeyDispatcher(() -> 100, false), threads);
  private final CallAdmissionGate gate =
      new CallAdmissionGate(
          "test",
          new CallLimits(1, 1, CallLimits.NO_RATE_LIMIT),
          null,
          null,
          () -> 0,
          (_, _) -> {});
  private Predicate<InFlightMessage> diverted = _ -> false;
  private Duration backOff = Duration.ofHours(1);
  private final Diversion diversion =
      new Diversion() {
        @Override
        public boolean shouldDivert(InFlightMessage message) {
          return diverted.test(message);
        }

        @Override
        public void divert(KeyQueue queue, InFlightMessage front) {
          throw new AssertionError("a batch diverts nothing itself");
        }
      };
  private final HandlerCallBatcher batches =
      new MultiKeyBatcher(
          4,
          steps,
          new DiversionChain(List.of(diversion)),
          gate,
          new RedeliveryTracker(),
          _ -> backOff);

  @AfterEach
  void stop() {
    threads.stop();
  }

  /** One message for each letter, which is its key. */
  private List<InFlightMessage> arrive(String keys) {
    List<InFlightMessage> messages =
        Stream.of(keys.split("")).map(key -> Arrivals.of(lane, key, 0)).toList();
    steps.readyKeys().add(scheduler.add(messages));
    return messages;
  }

  private HandlerInvocation unfilled() {
    KeyQueue queue = Objects.requireNonNull(steps.readyKeys().takeNextQueue(false));
    steps.readyKeys().onQueueRunEnded(queue.usesFailingKeySlot);
    return new HandlerInvocation(queue, Objects.requireNonNull(scheduler.front(queue)));
  }

  private HandlerInvocation next() {
    HandlerInvocation call = unfilled();
    batches.fillBatch(call);
    return call;
  }

  private static String keys(HandlerInvocation call) {
    return call.messages().stream().map(one -> one.delivery.key()).collect(Collectors.joining());
  }

  /** The keys of all calls that can start now. */
  private List<String> calls() {
    List<String> calls = new ArrayList<>();
    while (steps.readyKeys().hasWaitingQueue()) {
      calls.add(keys(next()));
    }
    return calls;
  }

  private void fail(HandlerInvocation call, Exception failure, boolean counts) {
    assertTrue(call.firstMessage.tryBeginWork());
    assertTrue(batches.tryHandleFailure(call, failure, counts));
    steps.releaseOtherQueuesInBatch(call);
    assertEquals(0, lane.runningCount());
  }

  /** Eight batches are postponed without a success, and are halved. */
  private void beginOutage() {
    for (String keys : List.of("AB", "CD", "EF", "GH", "IJ", "KL", "MN", "OP")) {
      arrive(keys);
      fail(next(), postponed, true);
      assertEquals(2, calls().size());
    }
  }

  @Test
  void theQueuesOfAFailedBatchReturnOnceInHalves() {
    arrive("abcd");

    fail(next(), new IllegalStateException("no such customer"), true);

    assertEquals(List.of("ab", "cd"), calls());
  }

  @Test
  void aFailureThatDoesNotCountKeepsTheBatchWhole() {
    arrive("abcd");

    fail(next(), postponed, false);

    assertEquals(List.of("abcd"), calls());
  }

  @Test
  void aMessageThatHasFailedAloneJoinsNoBatch() {
    arrive("abcd")
        .get(1)
        .attempts
        .recordFailure(new IllegalStateException("no such customer"), true);

    assertEquals(List.of("a", "b", "cd"), calls());
  }

  @Test
  void aFinishedMessageJoinsNoBatch() {
    List<InFlightMessage> messages = arrive("abccd");
    messages.get(1).finish(ProcessingOutcome.STORED);
    messages.get(2).finish(ProcessingOutcome.STORED);

    HandlerInvocation call = next();

    assertEquals(List.of(messages.get(0), messages.get(3), messages.get(4)), call.messages());
  }

  @Test
  void aMessageOfALaterAssignmentJoinsNoBatchOfAnEarlierOne() {
    arrive("ab");
    scheduler.add(Arrivals.of(new AssignedLaneState(0), "b", 0));

    assertEquals(List.of("ab"), calls());
  }

  @Test
  void aQueueIsNotLostIfTheEngineFailsWhileAddingIt() {
    InFlightMessage second = arrive("abc").get(1);
    diverted =
        message -> {
          if (message == second) {
            throw new IllegalStateException("made by the test");
          }
          return false;
        };
    assertEquals("a", keys(next()));

    diverted = _ -> false;

    assertEquals(List.of("cb"), calls());
  }

  @Test
  void keysAtTheGateJoinABatchIfTheyFit() {
    gate.pause("maintenance");
    arrive("abcde").getFirst().attempts.limitBatchSizeTo(1);
    while (steps.readyKeys().hasWaitingQueue()) {
      assertFalse(gate.tryAdmit(unfilled(), steps::schedule));
    }
    arrive("f");

    assertEquals(List.of("fbcd"), calls());
    assertEquals(2, lane.keysAwaitingAdmission.get());
  }

  @Test
  void duringAnOutageAFewMessagesAreTriedAloneAndTheOthersWaitForASuccess() {
    beginOutage();
    List<InFlightMessage> messages = arrive("abcdefgh");
    HandlerInvocation first = next();
    HandlerInvocation second = next();

    fail(first, postponed, true);
    fail(second, postponed, true);
    assertEquals(List.of("a", "d"), calls());
    assertTrue(messages.get(1).attempts.blocksKey());

    batches.onCallSucceeded();
    assertFalse(messages.get(1).attempts.blocksKey());
    HandlerInvocation released = next();
    assertEquals("bcef", keys(released));
    assertEquals(List.of("gh"), calls());

    fail(released, postponed, true);
    assertEquals(List.of("bc", "ef"), calls(), "the outage is over");
  }

  @Test
  void postponedBatchesReturnAfterEachBackOff() {
    beginOutage();
    backOff = Duration.ZERO;
    for (String keys : List.of("abcd", "efgh")) {
      arrive(keys);

      fail(next(), postponed, true);

      assertEquals(keys.substring(0, 1), keys(next()));
      assertEquals(keys.substring(3), keys(next()));
      Await.until("the back-off has ended", steps.readyKeys()::hasWaitingQueue);
      assertEquals(List.of(keys.substring(1, 3)), calls());
    }
  }

  @Test
  void aPostponedBatchOfARevokedLaneWaitsForNoBackOff() {
    beginOutage();
    arrive("abcd");
    HandlerInvocation call = next();
    lane.close();

    assertTrue(batches.tryHandleFailure(call, postponed, true));

    assertEquals(4, lane.readyFailingQueues.size());
  }

  @Test
  void otherFailuresAreNarrowedDownDuringAnOutageToo() {
    beginOutage();
    arrive("abcd");
    fail(next(), new IllegalStateException("no such customer"), true);
    assertEquals(List.of("ab", "cd"), calls());

    arrive("e").getFirst().attempts.limitBatchSizeTo(1);
    assertFalse(
        batches.tryHandleFailure(next(), postponed, true), "a probe gets a back-off of its own");
  }
}
