// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.kafka.engine.receive.StartPositionResolver.LaneStart;
import io.bowline.kafka.engine.receive.StartPositionResolver.StartKind;
import io.bowline.transport.BrokerEvents;
import io.bowline.transport.ConsumingConnection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.junit.jupiter.api.Test;

/** Answers of brokers that lag. */
final class StartPositionResolverTest {
  private static final Uuid OLD = new Uuid(1, 0x1234_5678_9abcL);
  private static final Uuid NEW = new Uuid(2, 0x4321_8765_cba9L);

  private final SubscribedTopicMonitor watch =
      new SubscribedTopicMonitor(
          "cluster", OLD, CompletableFuture::new, new ConsumingConnection(BrokerEvents.NONE));
  private final ScriptedLookups broker = new ScriptedLookups(OLD);
  private final StartPositionResolver positions =
      new StartPositionResolver(broker, watch, "t of g");
  private long now;

  private List<LaneStart> next() {
    now += SubscribedTopicMonitor.ID_RECHECK_INTERVAL_NANOS;
    return positions.resolveStarts(now, _ -> false);
  }

  private void createAgain() {
    broker.topic = NEW;
    for (int i = 0; i < SubscribedTopicMonitor.ANSWERS_TO_CONFIRM_NEW_ID; i++) {
      watch.onLookupCompleted(new SubscribedTopicMonitor.TopicSnapshot(NEW, 2), null);
    }
  }

  @Test
  void aMemberThatHasNotNoticedTheNewTopicDoesNotDiscardItsCommits() {
    OffsetAndMetadata commit = new OffsetAndMetadata(7, watch.commitMetadata(NEW));
    broker.commit = commit;
    positions.onAssigned(0, now);
    assertEquals(List.of(), next(), "a broker that lags");
    broker.topic = NEW;
    for (int i = 0; i < 2 * SubscribedTopicMonitor.ANSWERS_TO_CONFIRM_NEW_ID; i++) {
      assertEquals(List.of(), next());
    }
    createAgain();
    assertEquals(List.of(new LaneStart(0, commit, StartKind.COMMITTED, null)), next());
  }

  @Test
  void oneAnswerOfAFormerLeaderDoesNotDiscardACommit() {
    OffsetAndMetadata commit = new OffsetAndMetadata(7, Optional.of(5), "");
    broker.commit = commit;
    broker.leaderEpoch = 4;
    positions.onAssigned(0, now);
    assertEquals(List.of(), next());
    broker.leaderEpoch = 5;
    assertEquals(List.of(new LaneStart(0, commit, StartKind.COMMITTED, null)), next());
  }

  @Test
  void theSameOffsetsOfAnotherTopicAreAnotherIncident() {
    broker.oldest = 5;
    long before = incidentAt(0);
    createAgain();
    assertNotEquals(before, incidentAt(0));
  }

  @Test
  void aTruncationIsOneIncidentAtAnyPositionAndTheNextIsAnother() {
    long first = incidentAt(7);
    assertEquals(first, incidentAt(9));
    broker.leaderEpoch++;
    assertNotEquals(first, incidentAt(7));
  }

  private long incidentAt(long position) {
    positions.onOffsetRejected(0, position, now);
    return Objects.requireNonNull(next().getFirst().loss()).incident();
  }

  @Test
  void aGroupThatMayNotBeReadEndsTheWaiting() {
    broker.failure = GroupAuthorizationException.forGroupId("g");
    positions.onAssigned(0, now);
    assertThrows(GroupAuthorizationException.class, this::next);
  }
}
