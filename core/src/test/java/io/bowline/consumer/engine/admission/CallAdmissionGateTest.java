// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.Unprocessable;
import io.bowline.consumer.engine.failure.HandlerFailureClassifier;
import io.bowline.consumer.engine.framework.CallLimits;
import io.bowline.consumer.engine.framework.SharedConcurrency;
import io.bowline.consumer.engine.scheduling.Arrivals;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.retry.Retry;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Who waits at the gate, in which order, and when it is their turn; at a given time. */
class CallAdmissionGateTest {
  private static final long SECOND = 1_000_000_000;
  private final Exception down = new IOException("down");

  private final AssignedLaneState lane = new AssignedLaneState(0);
  private final List<String> gone = new ArrayList<>();
  private final Deque<Runnable> timers = new ArrayDeque<>();
  private final List<Duration> delays = new ArrayList<>();
  private long now;
  private int ids;

  private HandlerInvocation call(AssignedLaneState of) {
    return Arrivals.call(Arrivals.stamped(of, "m" + ids++));
  }

  /** Ends a call as the engine does after a failure. */
  private void fails(CallAdmissionGate gate, HandlerInvocation call) {
    gate.onCallEnded(call, down);
    call.firstMessage.attempts.recordFailure(down, false);
  }

  private CallAdmissionGate gate(double perSecond) {
    return new CallAdmissionGate(
        "test", new CallLimits(1, 1, perSecond), null, null, () -> now, this::later);
  }

  private CallAdmissionGate unlimited() {
    return new CallAdmissionGate(
        "test", new CallLimits(1, 1, CallLimits.NO_RATE_LIMIT), null, null, () -> now, this::later);
  }

  private CallAdmissionGate breaking(int failures) {
    return breaking(failures, Duration.ofMinutes(20));
  }

  private CallAdmissionGate breaking(int failures, @Nullable Duration giveUpAfter) {
    CircuitBreaker breaker =
        new CircuitBreaker(failures, Duration.ofSeconds(10), Duration.ofSeconds(40), List.of());
    CircuitStateMachine circuit =
        new CircuitStateMachine(
            breaker, giveUpAfter, Retry.attempts(5), HandlerFailureClassifier.DEFAULT, () -> 0);
    return new CallAdmissionGate(
        "test",
        new CallLimits(1, 1, CallLimits.NO_RATE_LIMIT),
        circuit,
        null,
        () -> now,
        this::later);
  }

  private void later(Duration delay, Runnable task) {
    delays.add(delay);
    timers.add(task);
  }

  private boolean asks(CallAdmissionGate gate, HandlerInvocation call, String name) {
    return gate.tryAdmit(call, _ -> gone.add(name));
  }

  private boolean asks(CallAdmissionGate gate, String name) {
    return asks(gate, call(lane), name);
  }

  @Test
  void theGateIsFreeWithoutPauseAndLimit() {
    CallAdmissionGate gate = unlimited();
    assertTrue(asks(gate, "any"));
    gate.pause("for a test");
    assertFalse(asks(gate, "any"));
    gate.resume();
    assertTrue(asks(gate, "any"));
  }

  @Test
  void arrivalsDuringAPauseContinueInOrder() {
    CallAdmissionGate gate = unlimited();
    gate.pause("for a test");
    assertFalse(asks(gate, "a"));
    assertFalse(asks(gate, "b"));
    assertEquals(List.of(), gone);
    assertEquals(List.of(), delays, "no timer runs while it is paused");
    assertTrue(gate.resume());
    assertEquals(List.of("a", "b"), gone);
    assertFalse(gate.resume());
  }

  @Test
  void anAdmissionHoldsForOneCall() {
    CallAdmissionGate gate = gate(1);
    HandlerInvocation call = call(lane);
    assertTrue(asks(gate, "first"));
    assertFalse(asks(gate, call, "a"));
    now = SECOND;
    timers.remove().run();
    assertEquals(List.of("a"), gone);
    assertTrue(asks(gate, call, "a"));
    assertFalse(asks(gate, call, "a again"));
  }

  @Test
  void beyondTheRateTheyWaitInTheirOrderUnderOneTimer() {
    CallAdmissionGate gate = gate(1);
    assertTrue(asks(gate, "a"));
    assertFalse(asks(gate, "b"));
    assertFalse(asks(gate, "c"));
    assertEquals(List.of(Duration.ofSeconds(1)), delays);
    now = SECOND;
    assertFalse(asks(gate, "d"), "those who wait go first");
    timers.remove().run();
    assertEquals(List.of("b"), gone);
    now = 2 * SECOND;
    timers.remove().run();
    assertEquals(List.of("b", "c"), gone);
    assertEquals(1, timers.size());
  }

  @Test
  void aPauseHoldsThoseWhoWaitForTheRateToo() {
    CallAdmissionGate gate = gate(1);
    assertTrue(asks(gate, "a"));
    assertFalse(asks(gate, "b"));
    gate.pause("for a test");
    now = 10 * SECOND;
    timers.remove().run();
    assertEquals(List.of(), gone);
    assertTrue(timers.isEmpty());
    gate.resume();
    assertEquals(List.of("b"), gone);
  }

  @Test
  void messagesOfALostLaneUseNoPermit() {
    CallAdmissionGate gate = gate(1);
    AssignedLaneState other = new AssignedLaneState(1);
    assertTrue(asks(gate, "a"));
    assertFalse(asks(gate, call(other), "stale"));
    assertFalse(asks(gate, "b"));
    other.close();
    now = SECOND;
    timers.remove().run();
    assertEquals(List.of("stale", "b"), gone);
    assertTrue(asks(gate, call(other), "ends at once"));
  }

  @Test
  void aQueueThatWasWokenDoesNotPassTheNextPause() {
    CallAdmissionGate gate = unlimited();
    HandlerInvocation call = call(lane);
    gate.pause("for a test");
    assertFalse(asks(gate, call, "a"));
    gate.resume();
    assertEquals(List.of("a"), gone);
    gate.pause("for a test");
    assertFalse(asks(gate, call, "a again"));
  }

  @Test
  void anOpenCircuitHoldsAllAndLetsOneProbe() {
    CallAdmissionGate gate = breaking(2);
    HandlerInvocation a = call(lane);
    HandlerInvocation b = call(lane);
    assertTrue(gate.onCallEnded(a, down));
    assertTrue(asks(gate, "any"));
    assertTrue(gate.onCallEnded(b, down), "the failure that opens it was a fair one");
    assertFalse(asks(gate, a, "a"));
    assertFalse(asks(gate, b, "b"));
    assertEquals(List.of(Duration.ofSeconds(10)), delays);
    now = 10 * SECOND;
    timers.remove().run();
    assertEquals(List.of("a"), gone);
    assertTrue(asks(gate, a, "a"));
    assertFalse(gate.onCallEnded(a, down), "a probe's failure is not held against its message");
    a.firstMessage.attempts.recordFailure(down, false);
    assertFalse(asks(gate, a, "a"), "and it goes to the end");
    now = 30 * SECOND;
    timers.removeLast().run();
    assertEquals(List.of("a", "b"), gone);
    assertTrue(asks(gate, b, "b"));
    assertTrue(gate.onCallEnded(b, null));
    assertEquals(List.of("a", "b", "a"), gone);
    assertTrue(asks(gate, "any"));
  }

  @Test
  void failuresOfCallsStartedBeforeTheCircuitOpenedDoNotCount() {
    CallAdmissionGate gate = breaking(1);
    assertTrue(gate.onCallEnded(call(lane), down));
    assertFalse(gate.onCallEnded(call(lane), down));
    assertTrue(gate.onCallEnded(call(lane), new Unprocessable("bad for good")));
  }

  @Test
  void aProbeWithoutAResultIsFollowedByTheNext() {
    CallAdmissionGate gate = breaking(1);
    HandlerInvocation a = call(lane);
    assertTrue(gate.onCallEnded(call(lane), down));
    assertFalse(asks(gate, a, "a"));
    assertFalse(asks(gate, "b"));
    now = 10 * SECOND;
    timers.remove().run();
    assertTrue(asks(gate, a, "a"));
    assertTrue(gate.onCallEnded(a, new Unprocessable("bad for good")));
    assertEquals(List.of("a", "b"), gone);
  }

  @Test
  void aProbeWhoseLaneWasLostBeforeItBeganIsFollowedByTheNext() {
    CallAdmissionGate gate = breaking(1);
    AssignedLaneState other = new AssignedLaneState(1);
    HandlerInvocation lost = call(other);
    assertTrue(gate.onCallEnded(call(lane), down));
    assertFalse(asks(gate, lost, "lost"));
    assertFalse(asks(gate, "b"));
    now = 10 * SECOND;
    timers.remove().run();
    assertEquals(List.of("lost"), gone);
    other.close();
    now = 11 * SECOND;
    timers.remove().run();
    assertEquals(List.of("lost", "b"), gone);
  }

  @Test
  void permitsDoNotPileUpWhileWokenQueuesWaitForAHandler() {
    CallAdmissionGate gate = gate(1);
    HandlerInvocation a = call(lane);
    HandlerInvocation b = call(lane);
    assertTrue(asks(gate, "first"));
    assertFalse(asks(gate, a, "a"));
    assertFalse(asks(gate, b, "b"));
    assertFalse(asks(gate, "c"));
    for (int i = 0; i < 2; i++) {
      now += SECOND;
      timers.remove().run();
    }
    assertTrue(asks(gate, a, "a"));
    assertFalse(asks(gate, b, "b"));
    now += SECOND;
    timers.remove().run();
    assertEquals(List.of("a", "b", "b"), gone, "it has kept its place");
  }

  @Test
  void retriesOfAMessageThatIsKnownToFailDoNotOpenTheCircuit() {
    CallAdmissionGate gate = breaking(2);
    HandlerInvocation bad = call(lane);
    HandlerInvocation good = call(lane);
    fails(gate, bad);
    assertTrue(asks(gate, good, "good"));
    gate.onCallEnded(good, null);
    for (int i = 0; i < 5; i++) {
      assertTrue(gate.onCallEnded(bad, down), "it uses up its attempts");
    }
    assertTrue(asks(gate, "any"));
  }

  @Test
  void aSuccessThatBeganBeforeAnOutageDoesNotHideIt() {
    CallAdmissionGate gate = breaking(2);
    HandlerInvocation slow = call(lane);
    HandlerInvocation failing = call(lane);
    assertTrue(asks(gate, slow, "slow"));
    fails(gate, failing);
    gate.onCallEnded(slow, null);
    fails(gate, failing);
    fails(gate, failing);
    assertFalse(asks(gate, "any"));
  }

  @Test
  void aFreshMessageProbesBeforeOneThatHasFailed() {
    CallAdmissionGate gate = breaking(1);
    HandlerInvocation bad = call(lane);
    fails(gate, bad);
    assertFalse(asks(gate, bad, "bad"));
    assertFalse(asks(gate, "fresh"));
    now = 10 * SECOND;
    timers.remove().run();
    assertEquals(List.of("fresh"), gone);
  }

  @Test
  void aSkippedDuplicateDoesNotCloseTheCircuit() {
    CallAdmissionGate gate = breaking(1);
    fails(gate, call(lane));
    now = 10 * SECOND;
    HandlerInvocation skipped = call(lane);
    assertTrue(asks(gate, skipped, "skipped"));
    skipped.handlerSkipped = true;
    gate.onCallEnded(skipped, null);
    assertTrue(asks(gate, "the next probe"));
    assertFalse(asks(gate, "another"));
  }

  /** The gate after this message has opened the circuit. */
  private CallAdmissionGate openedBy(HandlerInvocation call) {
    CallAdmissionGate gate = breaking(1);
    fails(gate, call);
    return gate;
  }

  /** Probes at this second, and returns whether the failure counts against the message. */
  private boolean probeCounts(
      CallAdmissionGate gate, HandlerInvocation call, long second, Throwable failure) {
    now = second * SECOND;
    assertTrue(asks(gate, call, "probe"));
    return gate.onCallEnded(call, failure);
  }

  @Test
  void byDefaultItStaysOpenAndOnlyRepeatedProbesUseAttemptsAfterThirtyMinutes() {
    CallAdmissionGate gate = breaking(1, null);
    HandlerInvocation stuck = call(lane);
    fails(gate, stuck);
    assertFalse(probeCounts(gate, stuck, 1_799, down));
    assertFalse(gate.state().isPastOutageLimit());
    assertTrue(probeCounts(gate, stuck, 1_840, down));
    assertTrue(gate.isCircuitOpen());
    assertTrue(gate.state().isPastOutageLimit());
    assertFalse(probeCounts(gate, call(lane), 1_900, down), "an untried message");
    assertTrue(probeCounts(gate, stuck, 1_950, down));
    now = 2_000 * SECOND;
    assertTrue(asks(gate, stuck, "cured"));
    gate.onCallEnded(stuck, null);
    assertFalse(gate.state().isPastOutageLimit());
  }

  @Test
  void byDefaultItGivesUpOnBugsAndStillProtectsAgainstAnOutage() {
    CallAdmissionGate gate = breaking(1, null);
    HandlerInvocation bad = call(lane);
    Exception bug = new NullPointerException();
    gate.onCallEnded(bad, bug);
    assertFalse(probeCounts(gate, bad, 20, new Postponed("the database restarts")));
    assertFalse(probeCounts(gate, bad, 1_799, bug));
    assertTrue(probeCounts(gate, bad, 1_840, bug));
    assertTrue(gate.onCallEnded(call(lane), bug));
    assertFalse(gate.isCircuitOpen());

    fails(gate, call(lane));
    assertTrue(gate.isCircuitOpen());
  }

  @Test
  void aBugAtTheLimitOfAnOutageLeavesTheCircuitOpen() {
    CallAdmissionGate gate = breaking(1, null);
    HandlerInvocation call = call(lane);
    gate.onCallEnded(call, new NullPointerException());
    assertFalse(probeCounts(gate, call, 20, down));
    assertTrue(probeCounts(gate, call, 1_840, new NullPointerException()));
    assertTrue(gate.isCircuitOpen());
  }

  @Test
  void timeInWhichProbesArePostponedDoesNotCount() {
    HandlerInvocation stuck = call(lane);
    CallAdmissionGate gate = openedBy(stuck);
    assertFalse(probeCounts(gate, stuck, 1_000, down));
    assertFalse(probeCounts(gate, stuck, 6_000, new Postponed("away")));
    assertFalse(probeCounts(gate, stuck, 6_199, down));
    assertTrue(probeCounts(gate, stuck, 6_240, down));
  }

  @Test
  void afterALimitThatTheUserHasSetAllMessagesUseTheirAttempts() {
    HandlerInvocation stuck = call(lane);
    CallAdmissionGate gate = openedBy(stuck);
    assertFalse(probeCounts(gate, stuck, 1_199, down));
    assertTrue(probeCounts(gate, stuck, 1_240, down));
    for (int second = 1_250; second < 5_000; second += 50) {
      assertTrue(probeCounts(gate, call(lane), second, down));
      assertNull(gate.state().openCircuit());
    }
  }

  /** The gate after it has given up, at second 1,240. */
  private CallAdmissionGate givenUp() {
    HandlerInvocation stuck = call(lane);
    CallAdmissionGate gate = openedBy(stuck);
    assertTrue(probeCounts(gate, stuck, 1_240, down));
    return gate;
  }

  @Test
  void itProtectsAgainWhenTheFailuresHavePaused() {
    CallAdmissionGate gate = givenUp();
    probeCounts(gate, call(lane), 1_300, down);
    assertNotNull(gate.state().openCircuit());
    assertFalse(probeCounts(gate, call(lane), 2_400, down), "with the whole limit");
  }

  @Test
  void itProtectsAgainAfterItsLimitIfFailuresContinueBesideSuccesses() {
    CallAdmissionGate gate = givenUp();
    int second = 1_240;
    while (!gate.isCircuitOpen() && second < 5_000) {
      second += 10;
      now = second * SECOND;
      gate.onCallEnded(call(lane), null);
      probeCounts(gate, call(lane), second, down);
    }
    assertEquals(1_250 + 1_200, second);
  }

  @Test
  void itProtectsAgainAfterItsLimitIfAnotherOutageFollowsASuccess() {
    CallAdmissionGate gate = givenUp();
    gate.onCallEnded(call(lane), null);
    int second = 1_240;
    while (!gate.isCircuitOpen() && second < 5_000) {
      second += 10;
      probeCounts(gate, call(lane), second, down);
    }
    assertEquals(1_240 + 1_200, second);
  }

  @Test
  void filteredMessagesDoNotProlongTheWait() {
    HandlerInvocation stuck = call(lane);
    CallAdmissionGate gate = openedBy(stuck);
    now = 1_000 * SECOND;
    HandlerInvocation filtered = call(lane);
    assertTrue(asks(gate, filtered, "filtered"));
    filtered.handlerSkipped = true;
    gate.onCallEnded(filtered, null);
    assertTrue(probeCounts(gate, stuck, 1_240, down));
  }

  @Test
  void untriedMessagesThatWaitAlreadyDoNotProlongTheWait() {
    CallAdmissionGate gate = openedBy(call(lane));
    Map<String, HandlerInvocation> calls = new TreeMap<>();
    for (int i = 0; i < 1_000; i++) {
      HandlerInvocation call = call(lane);
      calls.put("m" + i, call);
      assertFalse(asks(gate, call, "m" + i));
    }
    while (gate.isCircuitOpen()) {
      now += 40 * SECOND;
      runTimers();
      String name = gone.getLast();
      assertTrue(asks(gate, Objects.requireNonNull(calls.get(name)), name));
      gate.onCallEnded(Objects.requireNonNull(calls.get(name)), down);
    }
    assertEquals((80 + 1_200) * SECOND, now, "from the probe of the newest message");
  }

  @Test
  void everySuccessBeginsTheWaitAgain() {
    CallAdmissionGate gate = openedBy(call(lane));
    for (int second = 100; second < 1_300; second += 100) {
      now = second * SECOND;
      HandlerInvocation good = call(lane);
      assertTrue(asks(gate, good, "good"));
      gate.onCallEnded(good, null);
      fails(gate, call(lane));
      assertTrue(gate.isCircuitOpen());
    }
    assertFalse(probeCounts(gate, call(lane), 1_300, down));
  }

  @Test
  void aPauseBeginsTheWaitAgain() {
    HandlerInvocation stuck = call(lane);
    CallAdmissionGate gate = openedBy(stuck);
    gate.pause("for an outage");
    now = 5_000 * SECOND;
    gate.resume();
    assertFalse(probeCounts(gate, stuck, 6_199, down));
  }

  /** By default RabbitMQ takes messages back as often as that wait would end. */
  @Test
  void aRedeliveryDoesNotBeginTheLongWaitAgain() {
    CallAdmissionGate gate = openedBy(Arrivals.call(Arrivals.stamped(lane, "bad")));
    HandlerInvocation again = Arrivals.call(Arrivals.stamped(lane, "bad"));
    assertFalse(probeCounts(gate, again, 1_000, down));
    again.firstMessage.attempts.recordFailure(down, false);
    assertTrue(probeCounts(gate, again, 1_240, down));
  }

  @Test
  void anOutageThatFreshMessagesConfirmUsesNoAttemptsHoweverLongItIs() {
    HandlerInvocation stuck = call(lane);
    CallAdmissionGate gate = openedBy(stuck);
    for (int second = 1_000; second < 100_000; second += 1_000) {
      assertFalse(probeCounts(gate, call(lane), second, down));
      assertFalse(probeCounts(gate, stuck, second + 100, down));
    }
  }

  @Test
  void aBugDoesNotKeepTheLastAttemptUnlessAnOutageIsItsCause() {
    CallAdmissionGate gate = breaking(10);
    HandlerInvocation bad = call(lane);
    for (int attempt = 1; attempt < 5; attempt++) {
      assertTrue(gate.onCallEnded(bad, down));
      bad.firstMessage.attempts.recordFailedCall(true);
    }
    assertFalse(gate.onCallEnded(bad, new IllegalStateException(down)));
    assertTrue(gate.onCallEnded(bad, new NullPointerException()));
  }

  @Test
  void theLastAttemptWaitsUntilAnotherCallHasSucceeded() {
    CallAdmissionGate gate = breaking(10);
    HandlerInvocation bad = call(lane);
    for (int attempt = 1; attempt < 5; attempt++) {
      assertTrue(gate.onCallEnded(bad, down));
      bad.firstMessage.attempts.recordFailedCall(true);
    }
    assertFalse(gate.onCallEnded(bad, down));
    assertEquals(Duration.ofSeconds(1), bad.delayAfterUncountedFailure);
    HandlerInvocation good = call(lane);
    assertTrue(asks(gate, good, "other keys do not wait"));
    gate.onCallEnded(good, null);
    assertTrue(gate.onCallEnded(bad, down));
  }

  @Test
  void probesTakeTheOldestAndTheNewestFreshMessageInTurn() {
    CallAdmissionGate gate = openedBy(call(lane));
    HandlerInvocation oldest = call(lane);
    assertFalse(asks(gate, oldest, "oldest"));
    assertFalse(asks(gate, "middle"));
    assertFalse(asks(gate, "newest"));
    now = 10 * SECOND;
    timers.remove().run();
    assertFalse(probeCounts(gate, oldest, 10, down));
    now = 30 * SECOND;
    timers.removeLast().run();
    assertEquals(List.of("oldest", "newest"), gone);
  }

  @Test
  void afterTheNewestMessageHasSucceededTheNewerOnesGoFirst() {
    CallAdmissionGate gate = openedBy(call(lane));
    assertFalse(probeCounts(gate, call(lane), 10, down));
    HandlerInvocation newest = call(lane);
    List.of("old", "new").forEach(name -> assertFalse(asks(gate, name)));
    assertFalse(asks(gate, newest, "newest"));
    now = 30 * SECOND;
    runTimers();
    assertTrue(asks(gate, newest, "newest"));
    gate.onCallEnded(newest, null);
    assertEquals(List.of("newest", "new", "old"), gone);
  }

  private CallAdmissionGate sharing(SharedConcurrency shared) {
    return new CallAdmissionGate(
        "test",
        new CallLimits(1, 1, CallLimits.NO_RATE_LIMIT),
        null,
        shared,
        () -> now,
        this::later);
  }

  private void runTimers() {
    for (int due = timers.size(); due > 0; due--) {
      timers.remove().run();
    }
  }

  @Test
  void consumersThatShareAConcurrencyTakeTurns() {
    SharedConcurrency shared = new SharedConcurrency(1, () -> now);
    CallAdmissionGate busy = sharing(shared);
    CallAdmissionGate other = sharing(shared);
    HandlerInvocation running = call(lane);
    HandlerInvocation waiting = call(lane);
    assertTrue(asks(busy, running, "running"));
    assertFalse(asks(other, waiting, "waiting"));
    busy.onCallEnded(running, null);
    assertFalse(asks(busy, "next of the busy one"));
    runTimers();
    assertEquals(List.of("waiting"), gone);
    assertTrue(asks(other, waiting, "waiting"));
    other.cancelCall(waiting);
    runTimers();
    assertEquals(List.of("waiting", "next of the busy one"), gone);
  }

  @Test
  void aPausedConsumerStartsNoCallWithASharedPermitAndDoesNotKeepIt() {
    SharedConcurrency shared = new SharedConcurrency(1, () -> now);
    CallAdmissionGate busy = sharing(shared);
    CallAdmissionGate paused = sharing(shared);
    HandlerInvocation running = call(lane);
    assertTrue(asks(busy, running, "running"));
    assertFalse(asks(paused, "paused"));
    assertFalse(asks(busy, "next"));
    paused.pause("for a test");
    busy.onCallEnded(running, null);
    now += SharedConcurrency.PERMIT_OFFER_TIMEOUT.toNanos();
    runTimers();
    assertEquals(List.of("next"), gone);
  }

  @Test
  void aClosedConsumerReturnsThePermitsOfItsAbandonedCallsOnce() {
    SharedConcurrency shared = new SharedConcurrency(1, () -> now);
    CallAdmissionGate closed = sharing(shared);
    CallAdmissionGate other = sharing(shared);
    HandlerInvocation abandoned = call(lane);
    assertTrue(asks(closed, abandoned, "abandoned"));
    closed.close();
    closed.onCallEnded(abandoned, null);
    assertTrue(asks(other, "one"));
    assertFalse(asks(other, "two"));
  }
}
