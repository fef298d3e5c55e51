// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Health;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.engine.admission.CallAdmissionGate;
import io.bowline.consumer.engine.admission.CallAdmissionGate.BlockReason;
import io.bowline.consumer.engine.health.HealthSnapshot.BlockingMessage;
import io.bowline.consumer.engine.health.HealthSnapshot.DeliveryObstacles;
import io.bowline.consumer.engine.health.HealthSnapshot.InMemorySummary;
import io.bowline.consumer.engine.health.HealthSnapshot.PollLoopState;
import io.bowline.consumer.engine.health.HealthSnapshot.PollingPhase;
import io.bowline.consumer.engine.health.HealthSnapshot.RecentCalls;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Each state of a consumer and what is said of it, at a given time. */
class ConsumerHealthEvaluatorTest {
  private static final long SECOND = 1_000_000_000;
  private static final long MINUTE = 60 * SECOND;
  private static final RecentCalls WELL = new RecentCalls(0, "", null, null);
  private static final CallAdmissionGate.State OPEN = new CallAdmissionGate.State(null, null, 0);
  private static final PollLoopState TURNING =
      new PollLoopState(PollingPhase.WORKING, 60 * MINUTE, 60 * MINUTE, 60 * MINUTE, "");

  private final ConsumerHealthEvaluator diagnosis = new ConsumerHealthEvaluator(5 * MINUTE, 0);

  private Health at60Min(
      PollLoopState loop, InMemorySummary held, RecentCalls calls, CallAdmissionGate.State gate) {
    return diagnosis.evaluate(
        new HealthSnapshot(loop, held, calls, gate, List.of(), DeliveryObstacles.UNOBSTRUCTED, 0),
        60 * MINUTE);
  }

  private static InMemorySummary held(
      @Nullable BlockingMessage running, @Nullable BlockingMessage failing) {
    return new InMemorySummary(3, 0, running, failing, 0, 0, 0);
  }

  private static BlockingMessage place(long sinceMinute, int calls) {
    return new BlockingMessage(
        "message 7 of orders (lane 3, position 42)", sinceMinute * MINUTE, calls, 0);
  }

  @Test
  void anIdleConsumerIsUpHoweverLong() {
    PollLoopState idle = new PollLoopState(PollingPhase.WORKING, 60 * MINUTE, 60 * MINUTE, 0, "");
    assertEquals(
        new Health(Status.UP, List.of()), at60Min(idle, InMemorySummary.NOTHING, WELL, OPEN));
  }

  @Test
  void aLostConnectionIsReportedAlsoWhileNothingIsHeld() {
    List<String> lost = List.of("the connection 'consuming' is lost");
    HealthSnapshot snapshot =
        new HealthSnapshot(
            TURNING, InMemorySummary.NOTHING, WELL, OPEN, lost, DeliveryObstacles.UNOBSTRUCTED, 0);
    assertEquals(new Health(Status.DEGRADED, lost), diagnosis.evaluate(snapshot, 60 * MINUTE));
  }

  @Test
  void lanesThatAreLostAgainAndAgainAreReported() {
    HealthSnapshot once =
        new HealthSnapshot(
            TURNING,
            InMemorySummary.NOTHING,
            WELL,
            OPEN,
            List.of(),
            DeliveryObstacles.UNOBSTRUCTED,
            2);
    assertEquals(Status.UP, diagnosis.evaluate(once, 60 * MINUTE).status());
    HealthSnapshot often =
        new HealthSnapshot(
            TURNING,
            InMemorySummary.NOTHING,
            WELL,
            OPEN,
            List.of(),
            DeliveryObstacles.UNOBSTRUCTED,
            3);
    Health health = diagnosis.evaluate(often, 60 * MINUTE);
    assertEquals(Status.DEGRADED, health.status());
    assertTrue(health.reason().contains("lost 3 times"), health::reason);
  }

  @Test
  void aBusyOneIsUp() {
    Health health =
        at60Min(
            TURNING, held(place(58, 0), place(60, 2)), new RecentCalls(9, "E", null, null), OPEN);
    assertEquals(Status.UP, health.status());
  }

  @Test
  void aHandlerThatDoesNotReturnIsStuckAndNamed() {
    BlockingMessage hung =
        new BlockingMessage("message 7 of orders (lane 3, position 42)", 53 * MINUTE, 0, 1_234);
    Health health = at60Min(TURNING, new InMemorySummary(3, 0, hung, null, 0, 0, 0), WELL, OPEN);
    assertEquals(Status.STUCK, health.status());
    assertTrue(
        health
            .reason()
            .startsWith(
                "the handler of message 7 of orders (lane 3, position 42) has been at work for"
                    + " 7 min; 1,234 later messages of its lane were taken since"),
        health.reason());
  }

  @Test
  void itIsStuckFromTheLimitOnAndNotBefore() {
    BlockingMessage hung = place(55, 0);
    HealthSnapshot snapshot =
        new HealthSnapshot(
            TURNING,
            new InMemorySummary(1, 0, hung, null, 0, 0, 0),
            WELL,
            OPEN,
            List.of(),
            DeliveryObstacles.UNOBSTRUCTED,
            0);
    assertEquals(Status.UP, diagnosis.evaluate(snapshot, 60 * MINUTE - 1).status());
    assertEquals(Status.STUCK, diagnosis.evaluate(snapshot, 60 * MINUTE).status());
  }

  @Test
  void aMessageThatFailsForLongDegradesWhileOthersGoOn() {
    Health health =
        at60Min(TURNING, new InMemorySummary(3, 0, null, place(50, 21), 0, 0, 0), WELL, OPEN);
    assertEquals(Status.DEGRADED, health.status());
    assertTrue(
        health.reason().contains("has been failing for 10 min, in 21 calls"), health.reason());
  }

  @Test
  void deadLettersThatAreNotConfirmedDegradeAtOnceAndAreNoLackOfProgress() {
    PollLoopState none = new PollLoopState(PollingPhase.WORKING, 60 * MINUTE, 60 * MINUTE, 0, "");
    Health health = at60Min(none, new InMemorySummary(12, 0, null, null, 2, 0, 0), WELL, OPEN);
    assertEquals(Status.DEGRADED, health.status());
    assertTrue(
        health.reason().startsWith("the dead letters of 2 messages are not"), health::reason);
  }

  @Test
  void nothingAcknowledgedForLongIsStuck() {
    PollLoopState none =
        new PollLoopState(PollingPhase.WORKING, 60 * MINUTE, 60 * MINUTE, 54 * MINUTE, "");
    Health health =
        at60Min(
            none,
            new InMemorySummary(12, 0, null, null, 0, 0, 0),
            new RecentCalls(40, "java.sql.SQLException", null, null),
            OPEN);
    assertEquals(Status.STUCK, health.status());
    assertEquals(
        "none of the 12 messages in memory was acknowledged for 6 min; the last 40 calls of the"
            + " handler all failed, at last by java.sql.SQLException",
        health.reason());
  }

  @Test
  void itCountsFromWhenTheFirstMessageCameAndFromTheEndOfAPause() {
    PollLoopState none = new PollLoopState(PollingPhase.WORKING, 60 * MINUTE, 60 * MINUTE, 0, "");
    InMemorySummary came = new InMemorySummary(12, 56 * MINUTE, null, null, 0, 0, 0);
    assertEquals(Status.DEGRADED, at60Min(none, came, WELL, OPEN).status());
    CallAdmissionGate.State resumed = new CallAdmissionGate.State(null, null, 56 * MINUTE);
    InMemorySummary longAgo = new InMemorySummary(12, 0, null, null, 0, 0, 0);
    assertEquals(Status.DEGRADED, at60Min(none, longAgo, WELL, resumed).status());
    assertEquals(Status.STUCK, at60Min(none, longAgo, WELL, OPEN).status());
  }

  @Test
  void aBackOffOfAnyLengthOnAQuietTopicIsDegradedAndNotStuck() {
    PollLoopState none = new PollLoopState(PollingPhase.WORKING, 60 * MINUTE, 0, 0, "");
    Health health =
        at60Min(none, new InMemorySummary(1, 0, null, place(1, 3), 0, 0, 0), WELL, OPEN);
    assertEquals(Status.DEGRADED, health.status());
    assertTrue(health.reason().contains("has been failing for 59 min"), health::reason);
  }

  @Test
  void aGapStoreThatIsDownIsDegradedAndNotStuck() {
    PollLoopState none = new PollLoopState(PollingPhase.WORKING, 60 * MINUTE, 0, 0, "");
    Health health = at60Min(none, new InMemorySummary(9, 0, null, null, 0, 9, 0), WELL, OPEN);
    assertEquals(Status.DEGRADED, health.status());
    assertTrue(health.reason().contains("wait for the gap store"), health::reason);
  }

  @Test
  void messagesThatStandStillAreNotUpUntilTheyAreStuck() {
    PollLoopState none = new PollLoopState(PollingPhase.WORKING, 60 * MINUTE, 0, 59 * MINUTE, "");
    InMemorySummary held = new InMemorySummary(500, 0, place(59, 0), null, 0, 0, 0);
    Health health = at60Min(none, held, WELL, OPEN);
    assertEquals(Status.DEGRADED, health.status());
    assertTrue(health.reason().endsWith("no call of the handler has returned"), health::reason);
    HealthSnapshot same =
        new HealthSnapshot(none, held, WELL, OPEN, List.of(), DeliveryObstacles.UNOBSTRUCTED, 0);
    assertEquals(
        Status.UP,
        new ConsumerHealthEvaluator(60 * MINUTE, 0).evaluate(same, 60 * MINUTE).status());
    assertEquals(
        Status.UP,
        new ConsumerHealthEvaluator(MINUTE, 2 * MINUTE).evaluate(same, 60 * MINUTE).status());
  }

  @Test
  void aFailureToReadIsReportedOnceItLasts() {
    DeliveryObstacles flow =
        new DeliveryObstacles(
            List.of(), new BlockReason("lane 2 has no leader", 60 * MINUTE), Map.of());
    HealthSnapshot snapshot =
        new HealthSnapshot(TURNING, InMemorySummary.NOTHING, WELL, OPEN, List.of(), flow, 0);
    assertEquals(Status.UP, diagnosis.evaluate(snapshot, 60 * MINUTE + 2 * SECOND).status());
    assertEquals(
        new Health(
            Status.DEGRADED, List.of("reading has been failing for 3 s: lane 2 has no leader")),
        diagnosis.evaluate(snapshot, 60 * MINUTE + 3 * SECOND));
  }

  @Test
  void everyCallFailingDegrades() {
    Health health =
        at60Min(
            TURNING, held(place(60, 0), place(60, 2)), new RecentCalls(10, "E", null, null), OPEN);
    assertEquals(Status.DEGRADED, health.status());
    assertEquals("the last 10 calls of the handler all failed, at last by E", health.reason());
  }

  @Test
  void postponingDegradesAtOnceAndIsNotStuck() {
    PollLoopState none = new PollLoopState(PollingPhase.WORKING, 60 * MINUTE, 60 * MINUTE, 0, "");
    BlockReason since = new BlockReason("java.sql.SQLException", 50 * MINUTE);
    Health health =
        at60Min(
            none,
            new InMemorySummary(12, 0, null, null, 0, 0, 0),
            new RecentCalls(1, "Postponed", null, since),
            OPEN);
    assertEquals(Status.DEGRADED, health.status());
    assertEquals(
        "its handler has been postponing messages for 10 min by java.sql.SQLException. They are"
            + " kept, and no attempt is spent; the log has the reason",
        health.reason());
  }

  @Test
  void aPauseDegradesAndSaysWhy() {
    PollLoopState none = new PollLoopState(PollingPhase.WORKING, 60 * MINUTE, 60 * MINUTE, 0, "");
    CallAdmissionGate.State paused =
        new CallAdmissionGate.State(
            new BlockReason("the till is counted", 60 * MINUTE - 12 * SECOND), null, 0);
    Health health = at60Min(none, new InMemorySummary(5, 0, null, null, 0, 0, 0), WELL, paused);
    assertEquals(Status.DEGRADED, health.status());
    assertEquals("paused for 12 s: the till is counted", health.reason());
  }

  @Test
  void anOpenCircuitDegradesAndIsNoLackOfProgress() {
    PollLoopState none = new PollLoopState(PollingPhase.WORKING, 60 * MINUTE, 60 * MINUTE, 0, "");
    CallAdmissionGate.State broken =
        new CallAdmissionGate.State(null, new BlockReason("x.Down", 50 * MINUTE), 0);
    Health health = at60Min(none, new InMemorySummary(5, 0, null, null, 0, 0, 0), WELL, broken);
    assertEquals(Status.DEGRADED, health.status());
    assertEquals(
        "messages have been held back for 10 min, since the handler failed again and again by"
            + " x.Down. One is tried now and then",
        health.reason());
  }

  @Test
  void aHandlerThatHangsInAPauseIsStuckAllTheSame() {
    CallAdmissionGate.State paused =
        new CallAdmissionGate.State(new BlockReason("the till is counted", 0), null, 0);
    Health health =
        at60Min(TURNING, new InMemorySummary(5, 0, place(1, 0), null, 0, 0, 0), WELL, paused);
    assertEquals(Status.STUCK, health.status());
    assertTrue(health.reason().endsWith("paused for 1 h: the till is counted"));
  }

  @Test
  void aPollThatDoesNotReturnIsStuck() {
    PollLoopState silent =
        new PollLoopState(PollingPhase.WORKING, 55 * MINUTE, 55 * MINUTE, 60 * MINUTE, "");
    Health health = at60Min(silent, InMemorySummary.NOTHING, WELL, OPEN);
    assertEquals(Status.STUCK, health.status());
    assertTrue(health.reason().contains("has not returned from a poll for 5 min"));
  }

  @Test
  void joiningAnewDegradesAndIsStuckOnlyIfAnAttemptDoesNotReturn() {
    PollLoopState joining =
        new PollLoopState(PollingPhase.JOINING, 59 * MINUTE, 59 * MINUTE, 0, "x.Fenced");
    Health health = at60Min(joining, InMemorySummary.NOTHING, WELL, OPEN);
    assertEquals(Status.DEGRADED, health.status());
    assertTrue(health.reason().startsWith("the subscription broke by x.Fenced"), health.reason());
    PollLoopState refused = new PollLoopState(PollingPhase.JOINING, 0, 59 * MINUTE, 0, "x.Fenced");
    assertEquals(Status.DEGRADED, at60Min(refused, InMemorySummary.NOTHING, WELL, OPEN).status());
    PollLoopState lasting =
        new PollLoopState(PollingPhase.JOINING, 50 * MINUTE, 50 * MINUTE, 0, "x.Fenced");
    assertEquals(Status.STUCK, at60Min(lasting, InMemorySummary.NOTHING, WELL, OPEN).status());
  }

  @Test
  void aThreadThatDiedIsStuckAndAClosedConsumerIsClosed() {
    PollLoopState died =
        new PollLoopState(
            PollingPhase.DIED, 60 * MINUTE, 60 * MINUTE, 0, "java.lang.OutOfMemoryError");
    Health health = at60Min(died, InMemorySummary.NOTHING, WELL, OPEN);
    assertEquals(Status.STUCK, health.status());
    assertTrue(health.reason().contains("java.lang.OutOfMemoryError"), health.reason());
    PollLoopState closed = new PollLoopState(PollingPhase.CLOSED, 0, 0, 0, "");
    assertEquals(Status.CLOSED, at60Min(closed, InMemorySummary.NOTHING, WELL, OPEN).status());
  }

  @Test
  void aConsumerThatClosesIsNotBlamedForNotPolling() {
    PollLoopState closing = new PollLoopState(PollingPhase.CLOSING, 0, 0, 60 * MINUTE, "");
    assertEquals(Status.UP, at60Min(closing, InMemorySummary.NOTHING, WELL, OPEN).status());
  }

  @Test
  void spansAreInWords() {
    assertEquals("0 s", HealthSnapshot.formatDuration(-5));
    assertEquals("59 s", HealthSnapshot.formatDuration(59 * SECOND + 1));
    assertEquals("1 min", HealthSnapshot.formatDuration(MINUTE));
    assertEquals("2 h 5 min", HealthSnapshot.formatDuration(125 * MINUTE + 7));
  }
}
