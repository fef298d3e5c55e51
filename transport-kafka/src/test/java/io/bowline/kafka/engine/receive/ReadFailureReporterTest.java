// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.transport.BrokerEvents;
import io.bowline.transport.ConsumingConnection;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.junit.jupiter.api.Test;

/** What a subscription reports, on a virtual clock. */
final class ReadFailureReporterTest {
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  private static final Uuid TOPIC = Uuid.randomUuid();

  private final SubscribedTopicMonitor watch =
      new SubscribedTopicMonitor(
          "cluster", TOPIC, CompletableFuture::new, new ConsumingConnection(BrokerEvents.NONE));
  private final ScriptedLookups broker = new ScriptedLookups(TOPIC);
  private final StartPositionResolver positions =
      new StartPositionResolver(broker, watch, "t of g");
  private final PollFailureTracker polls = new PollFailureTracker("t");
  private final ReadFailureReporter failures =
      new ReadFailureReporter(
          watch, positions, polls, new UnreadableLaneDetector(_ -> Map.of()), "t of g");

  private String at(long now) {
    return failures.describe(Map.of(0, 0L), now).orElse("");
  }

  @Test
  void brokersThatDoNotAnswerAreReportedUnlessRecordsArrive() {
    failures.onLaneAdvanced(0, 0);
    watch.onLookupCompleted(null, new TimeoutException());
    assertEquals("", at(SECOND));
    assertTrue(at(5 * SECOND).startsWith("no broker of the cluster answers"));
    watch.onLookupCompleted(new SubscribedTopicMonitor.TopicSnapshot(TOPIC, 1), null);
    assertEquals("", at(6 * SECOND));
  }

  @Test
  void aDeletedTopicIsReported() {
    watch.onLookupCompleted(null, new UnknownTopicOrPartitionException());
    assertTrue(at(0).startsWith("the topic does not exist"));
  }

  @Test
  void aMemberThatCannotJoinIsReportedUntilItHas() {
    failures.onJoinStarted(0);
    assertEquals("", at(ReadFailureReporter.JOIN_GRACE_NANOS - 1));
    assertTrue(at(ReadFailureReporter.JOIN_GRACE_NANOS).contains("has not joined"));
    failures.onJoined();
    assertEquals("", at(ReadFailureReporter.JOIN_GRACE_NANOS));
  }

  @Test
  void lanesWithoutAPositionAreReportedTogetherUntilTheyHaveOne() {
    broker.failure = new TimeoutException("no coordinator");
    positions.onAssigned(1, 0);
    positions.onAssigned(2, 0);
    positions.resolveStarts(0, _ -> false);
    assertTrue(at(0).matches("lanes 1, 2: the look-up of the position fails.*no coordinator.*"));
    broker.failure = null;
    positions.resolveStarts(SECOND, _ -> false);
    assertEquals("", at(SECOND));
  }

  @Test
  void pollsThatKeepFailingAreReportedAndASingleOneIsNot() {
    polls.recordGeneralFailure(new KafkaException("odd"), 0);
    assertEquals("", at(0));
    polls.recordGeneralFailure(new KafkaException("odd"), SECOND);
    assertTrue(at(SECOND).contains("odd"));
    assertEquals("", at(3 * SECOND));
  }

  @Test
  void aFailedLaneRestsLongerEachTimeAndIsReportedUntilItNoLongerFails() {
    KafkaException seen = new KafkaException("Error when fetching offset 4 for partition t-0");
    assertEquals(OptionalInt.of(0), polls.findFailedLane(seen, _ -> true));
    polls.recordLaneFailure(0, 4, seen, 0);
    assertFalse(polls.isBackingOff(1, 0));
    assertFalse(polls.isBackingOff(0, SECOND));
    polls.recordLaneFailure(0, 4, seen, SECOND);
    assertTrue(polls.isBackingOff(0, 2 * SECOND));
    assertTrue(at(3 * SECOND).startsWith("lane 0: reading from offset 4 fails"));
    assertEquals("", at(3 * SECOND + PollFailureTracker.FAILURE_EXPIRY_NANOS));
  }

  @Test
  void anErrorIsTheCauseOfTheNextExceptionThatNamesALane() {
    polls.recordGeneralFailure(new UnsatisfiedLinkError("no snappyjava"), 0);
    polls.recordLaneFailure(
        0, 4, new KafkaException("Exception when fetching the next record from t-0."), 0);
    assertTrue(at(0).matches("lane 0: .*no snappyjava.*java.io.tmpdir.*"), at(0));
  }

  @Test
  void theLaneOfAnErrorIsFoundByReadingEachAlone() {
    Error seen = new UnsatisfiedLinkError("no snappyjava");
    assertEquals(OptionalInt.empty(), polls.findFailedLane(seen, _ -> true));
    polls.startFailingLaneSearch(List.of(0, 1, 2), 0);
    long now = PollFailureTracker.FIRST_PROBE_DURATION_NANOS;
    assertEquals(
        OptionalInt.of(1), polls.findFailedLane(seen, lane -> !polls.isBackingOff(lane, now)));
    polls.recordLaneFailure(1, 0, seen, now);
    assertFalse(polls.isBackingOff(2, now), "the search continues");
    assertFalse(polls.isBackingOff(0, 2 * now), "the search is over");
    assertEquals(OptionalInt.of(1), polls.findFailedLane(seen, _ -> true));
    polls.startFailingLaneSearch(List.of(1, 2), 2 * now);
    assertTrue(polls.isBackingOff(1, 2 * now), "a known failure would end each search");
  }
}
