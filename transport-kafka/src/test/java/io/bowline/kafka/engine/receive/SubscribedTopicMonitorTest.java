// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.transport.ConsumingConnection;
import io.bowline.transport.engine.BrokerState;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.junit.jupiter.api.Test;

final class SubscribedTopicMonitorTest {
  private static final Uuid FIRST = Uuid.randomUuid();
  private static final Uuid SECOND = Uuid.randomUuid();

  private final BrokerState state = new BrokerState();
  private final SubscribedTopicMonitor watch = watch(FIRST);

  private SubscribedTopicMonitor watch(Uuid id) {
    return new SubscribedTopicMonitor(
        "cluster", id, CompletableFuture::new, new ConsumingConnection(state));
  }

  private static OffsetAndMetadata committed(String metadata) {
    return new OffsetAndMetadata(7, metadata);
  }

  private void answer(Uuid id, int times) {
    for (int i = 0; i < times; i++) {
      watch.onLookupCompleted(new SubscribedTopicMonitor.TopicSnapshot(id, 2), null);
    }
  }

  @Test
  void aLaggingBrokerDoesNotBringADeletedTopicBack() {
    answer(SECOND, SubscribedTopicMonitor.ANSWERS_TO_CONFIRM_NEW_ID);
    for (int round = 0; round < 3; round++) {
      answer(FIRST, SubscribedTopicMonitor.ANSWERS_TO_CONFIRM_OLD_ID - 1);
      assertEquals(SECOND, watch.confirmedTopicId());
      answer(SECOND, 1);
    }
  }

  @Test
  void singleAnswersOfALaggingBrokerChangeNothing() {
    for (int round = 0; round < 3; round++) {
      answer(SECOND, SubscribedTopicMonitor.ANSWERS_TO_CONFIRM_NEW_ID - 1);
      assertEquals(FIRST, watch.confirmedTopicId());
      answer(FIRST, 1);
    }
    assertFalse(watch.sawDeletionOf(0));
  }

  @Test
  void theTrueIdReturnsAfterABrokerLaggedForLong() {
    answer(SECOND, SubscribedTopicMonitor.ANSWERS_TO_CONFIRM_NEW_ID);
    answer(FIRST, SubscribedTopicMonitor.ANSWERS_TO_CONFIRM_OLD_ID);
    assertEquals(FIRST, watch.confirmedTopicId());
  }

  @Test
  void aDeletionConcernsTheLanesOfTheDeletedTopic() {
    answer(FIRST, 1);
    answer(SECOND, SubscribedTopicMonitor.ANSWERS_TO_CONFIRM_NEW_ID);
    assertTrue(watch.sawDeletionOf(1));
    assertFalse(watch.sawDeletionOf(2));
  }

  @Test
  void aLaggingFirstAnswerIsNoDeletion() {
    answer(SECOND, SubscribedTopicMonitor.ANSWERS_TO_CONFIRM_NEW_ID);
    assertEquals(SECOND, watch.confirmedTopicId());
    assertFalse(watch.sawDeletionOf(0));
  }

  @Test
  void aBrokerWithoutIdsChangesNothing() {
    answer(Uuid.ZERO_UUID, SubscribedTopicMonitor.ANSWERS_TO_CONFIRM_OLD_ID);
    assertEquals(FIRST, watch.confirmedTopicId());
  }

  @Test
  void onlyCommitsForAnotherTopicOfTheSameClusterAreOfAnother() {
    assertTrue(watch.isForDeletedTopic(committed(watch.commitMetadata(SECOND))));
    assertFalse(watch.isForDeletedTopic(committed(watch.commitMetadata(FIRST))));
    assertFalse(watch.isForDeletedTopic(committed(watch.commitMetadata(Uuid.ZERO_UUID))));
    assertFalse(watch.isForDeletedTopic(committed("")));
    String copied = watch.commitMetadata(SECOND).replace("@cluster", "@mirrored");
    assertFalse(watch.isForDeletedTopic(committed(copied)), "copied from another cluster");
    assertFalse(watch(Uuid.ZERO_UUID).isForDeletedTopic(committed(watch.commitMetadata(FIRST))));
  }

  @Test
  void aMissingTopicIsAnAnswerOfTheBroker() {
    watch.onLookupCompleted(null, new TimeoutException("no answer"));
    assertEquals(1, state.away().size());
    watch.onLookupCompleted(null, new UnknownTopicOrPartitionException("deleted"));
    assertEquals(0, state.away().size());
  }
}
