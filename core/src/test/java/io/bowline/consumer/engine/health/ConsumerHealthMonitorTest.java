// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Health.Status;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.engine.admission.CallAdmissionGate;
import io.bowline.consumer.engine.failure.DedupeFailed;
import io.bowline.consumer.engine.framework.CallLimits;
import io.bowline.consumer.engine.scheduling.Arrivals;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.Subscription;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** From what happens to a consumer to its health, at a given time. */
class ConsumerHealthMonitorTest {
  private static final long MINUTE = 60_000_000_000L;

  private long now = MINUTE;
  private final ConsumerMessageBuffer held = new ConsumerMessageBuffer();
  private final CallAdmissionGate gate =
      new CallAdmissionGate(
          "test",
          new CallLimits(1, 1, CallLimits.NO_RATE_LIMIT),
          null,
          null,
          () -> now,
          (_, _) -> {});
  private final ConsumerHealthMonitor monitor =
      new ConsumerHealthMonitor(
          "test",
          5 * MINUTE,
          Duration.ofSeconds(30),
          new CallLimits(4, 1, CallLimits.NO_RATE_LIMIT),
          () -> now,
          gate,
          List::of);
  private final Subscription member = ScriptedSubscription.unused();
  private long settled;

  private InFlightMessage arrives() {
    InFlightMessage work = Arrivals.of(held.getOrCreateLane(0), "k", 1);
    held.addArrived(work);
    return work;
  }

  private Status after(long nanos) {
    now += nanos;
    monitor.onPollCompleted(held, settled, member);
    monitor.checkAndLogHealth();
    return monitor.health().status();
  }

  @Test
  void itLooksOnceASecondOrMoreOftenIfThatIsShort() {
    assertEquals(Duration.ofSeconds(1), monitor.checkInterval());
    assertEquals(
        Duration.ofMillis(25),
        new ConsumerHealthMonitor(
                "t",
                100_000_000,
                Duration.ofSeconds(30),
                new CallLimits(4, 1, CallLimits.NO_RATE_LIMIT),
                () -> now,
                gate,
                List::of)
            .checkInterval());
    assertEquals(
        Duration.ofMillis(5),
        new ConsumerHealthMonitor(
                "t",
                1,
                Duration.ofSeconds(30),
                new CallLimits(4, 1, CallLimits.NO_RATE_LIMIT),
                () -> now,
                gate,
                List::of)
            .checkInterval());
  }

  @Test
  void aHandlerThatHangsIsFoundAndForgottenWhenItReturns() {
    InFlightMessage work = arrives();
    monitor.onCallStarted(Arrivals.call(work));
    assertEquals(Status.UP, after(MINUTE / 4));
    assertEquals(Status.STUCK, after(5 * MINUTE));
    monitor.onCallEnded(Arrivals.call(work), null);
    held.removeSettled(work);
    settled++;
    assertEquals(Status.UP, after(MINUTE / 4));
  }

  private void endCall(InFlightMessage message, boolean waitedForLock, boolean succeeded) {
    var call = Arrivals.call(message);
    monitor.onCallStarted(call);
    call.mayHaveWaitedForLock = waitedForLock;
    monitor.onCallEnded(call, succeeded ? null : new Postponed("not now"));
  }

  @Test
  void aLockThatStaysIsReportedAfterAMinuteUntilItsMessageSucceeds() {
    InFlightMessage work = arrives();
    endCall(work, true, false);
    after(MINUTE / 2);
    endCall(work, true, false);
    assertEquals(0, monitor.countMessagesBlockedByLock());

    after(MINUTE / 2);
    endCall(work, true, false);
    assertEquals(1, monitor.countMessagesBlockedByLock());
    assertTrue(monitor.health().reason().contains("an open transaction has locked"));

    endCall(work, false, true);
    assertEquals(0, monitor.countMessagesBlockedByLock());
  }

  @Test
  void otherPostponementsAreNoLockWaits() {
    InFlightMessage work = arrives();
    endCall(work, false, false);
    after(MINUTE);
    endCall(work, false, false);
    assertEquals(0, monitor.countMessagesBlockedByLock());
  }

  @Test
  void messagesThatWaitForNothingAreFound() {
    arrives();
    assertEquals(Status.UP, after(MINUTE / 4));
    assertEquals(Status.STUCK, after(5 * MINUTE));
    settled++;
    assertEquals(Status.UP, after(MINUTE / 4));
  }

  @Test
  void aPauseIsNoLackOfProgressAndTheCountBeginsAfterIt() {
    arrives();
    gate.pause("for a test");
    assertEquals(Status.DEGRADED, after(60 * MINUTE));
    gate.resume();
    assertEquals(Status.UP, after(MINUTE / 4));
    assertEquals(Status.STUCK, after(5 * MINUTE));
  }

  @Test
  void failuresInARowAreCountedUntilOneCallEndsWell() {
    InFlightMessage work = arrives();
    for (int i = 0; i < ConsumerHealthEvaluator.CONSECUTIVE_FAILURE_THRESHOLD; i++) {
      assertEquals(Status.UP, after(1));
      monitor.onCallStarted(Arrivals.call(work));
      monitor.onCallEnded(Arrivals.call(work), new IllegalStateException("secret"));
    }
    assertEquals(Status.DEGRADED, after(1));
    assertEquals(
        "the last 10 calls of the handler all failed, at last by java.lang.IllegalStateException",
        monitor.health().reason());
    monitor.onCallStarted(Arrivals.call(work));
    monitor.onCallEnded(Arrivals.call(work), null);
    assertEquals(Status.UP, after(1));
  }

  @Test
  void aFailureOnARevokedLaneIsNotCounted() {
    InFlightMessage work = arrives();
    work.lane.close();
    for (int i = 0; i < 2 * ConsumerHealthEvaluator.CONSECUTIVE_FAILURE_THRESHOLD; i++) {
      monitor.onCallStarted(Arrivals.call(work));
      monitor.onCallEnded(Arrivals.call(work), new InterruptedException());
    }
    assertEquals(Status.UP, after(1));
  }

  @Test
  void aBrokenSubscriptionIsStuckOnlyIfAnAttemptToJoinDoesNotReturn() {
    arrives();
    assertEquals(Status.UP, after(MINUTE / 4));
    monitor.onSubscriptionFailed(new IllegalStateException("fenced"), held);
    assertEquals(Status.DEGRADED, monitor.health().status());
    now += 60 * MINUTE;
    monitor.onJoinFailed(new IllegalStateException());
    assertEquals(Status.DEGRADED, monitor.health().status());
    now += 5 * MINUTE;
    assertEquals(Status.STUCK, monitor.health().status());
    assertEquals(Status.UP, after(1));
  }

  @Test
  void aThreadThatDiedStaysDead() {
    monitor.onPollingThreadDied(new OutOfMemoryError("test"));
    monitor.onClosing();
    monitor.onClosed();
    assertEquals(Status.STUCK, monitor.health().status());
    assertTrue(monitor.health().reason().contains("OutOfMemoryError"));
  }

  @Test
  void lossesOfLanesAreForgottenAfterTenMinutes() {
    for (int i = 0; i < 3; i++) {
      monitor.onLanesLost();
    }
    assertEquals(Status.DEGRADED, monitor.health().status());
    now += 11 * MINUTE;
    monitor.onPollCompleted(held, 0, member);
    assertEquals(Status.UP, monitor.health().status());
  }

  @Test
  void postponedMessagesAreNotReportedOnceAnotherMemberHasThem() {
    HandlerInvocation call = Arrivals.call(arrives());
    monitor.onCallStarted(call);
    monitor.onCallEnded(call, new Postponed("not now"));
    assertEquals(Status.DEGRADED, after(MINUTE / 4));
    held.removeLanes(List.of(0));
    assertEquals(Status.UP, after(MINUTE / 4));
  }

  @Test
  void anOutageOfTheDedupeStoreIsNotBlamedOnTheHandler() {
    InFlightMessage work = arrives();
    for (int i = 0; i < ConsumerHealthEvaluator.CONSECUTIVE_FAILURE_THRESHOLD; i++) {
      monitor.onCallStarted(Arrivals.call(work));
      monitor.onCallEnded(
          Arrivals.call(work), DedupeFailed.claimFailure(new IllegalStateException("secret")));
    }
    assertEquals(Status.DEGRADED, after(1));
    assertEquals(
        "the dedupe store fails by java.lang.IllegalStateException ("
            + DedupeFailed.class.getName()
            + "). Messages wait for it, and no"
            + " attempt is spent; the log has the reason",
        monitor.health().reason());
  }

  @Test
  void aBrokenSubscriptionIsReportedWithTheLatestAnswerOfTheBroker() {
    monitor.onSubscriptionFailed(
        new TransportException(Verdict.UNKNOWN, "the connection was cut"), held);
    assertTrue(monitor.health().reason().contains("the connection was cut"));
    monitor.onJoinFailed(new TransportException(Verdict.REFUSED, "the login was refused"));
    assertTrue(monitor.health().reason().contains("the login was refused"));
    monitor.onJoinFailed(new IllegalStateException("secret"));
    assertFalse(monitor.health().reason().contains("secret"));
  }
}
