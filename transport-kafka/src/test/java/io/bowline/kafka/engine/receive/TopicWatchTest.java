// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.transport.BrokerState;
import io.bowline.transport.ConsumingConnection;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.junit.jupiter.api.Test;

final class TopicWatchTest {
  private static final Uuid FIRST = Uuid.randomUuid();
  private static final Uuid SECOND = Uuid.randomUuid();

  private final BrokerState state = new BrokerState();
  private final TopicWatch watch = watch(FIRST);

  private TopicWatch watch(Uuid id) {
    return new TopicWatch("cluster", id, CompletableFuture::new, new ConsumingConnection(state));
  }

  private static OffsetAndMetadata committed(String metadata) {
    return new OffsetAndMetadata(7, metadata);
  }

  private void answer(Uuid id, int times) {
    for (int i = 0; i < times; i++) {
      watch.answered(new TopicWatch.Seen(id, 2), null);
    }
  }

  @Test
  void aLaggingBrokerDoesNotBringADeletedTopicBack() {
    answer(SECOND, TopicWatch.PROOF);
    for (int round = 0; round < 3; round++) {
      answer(FIRST, TopicWatch.PROOF_OF_RETURN - 1);
      assertEquals(SECOND, watch.id());
      answer(SECOND, 1);
    }
  }

  @Test
  void singleAnswersOfALaggingBrokerChangeNothing() {
    for (int round = 0; round < 3; round++) {
      answer(SECOND, TopicWatch.PROOF - 1);
      assertEquals(FIRST, watch.id());
      answer(FIRST, 1);
    }
    assertFalse(watch.sawDeletionOf(0));
  }

  @Test
  void theTrueIdReturnsAfterABrokerLaggedForLong() {
    answer(SECOND, TopicWatch.PROOF);
    answer(FIRST, TopicWatch.PROOF_OF_RETURN);
    assertEquals(FIRST, watch.id());
  }

  @Test
  void aDeletionConcernsTheLanesOfTheDeletedTopic() {
    answer(FIRST, 1);
    answer(SECOND, TopicWatch.PROOF);
    assertTrue(watch.sawDeletionOf(1));
    assertFalse(watch.sawDeletionOf(2));
  }

  @Test
  void aLaggingFirstAnswerIsNoDeletion() {
    answer(SECOND, TopicWatch.PROOF);
    assertEquals(SECOND, watch.id());
    assertFalse(watch.sawDeletionOf(0));
  }

  @Test
  void aBrokerWithoutIdsChangesNothing() {
    answer(Uuid.ZERO_UUID, TopicWatch.PROOF_OF_RETURN);
    assertEquals(FIRST, watch.id());
  }

  @Test
  void onlyCommitsForAnotherTopicOfTheSameClusterAreOfAnother() {
    assertTrue(watch.isOfAnother(committed(watch.commit(SECOND))));
    assertFalse(watch.isOfAnother(committed(watch.commit(FIRST))));
    assertFalse(watch.isOfAnother(committed(watch.commit(Uuid.ZERO_UUID))));
    assertFalse(watch.isOfAnother(committed("")));
    String copied = watch.commit(SECOND).replace("@cluster", "@mirrored");
    assertFalse(watch.isOfAnother(committed(copied)), "copied from another cluster");
    assertFalse(watch(Uuid.ZERO_UUID).isOfAnother(committed(watch.commit(FIRST))));
  }

  @Test
  void aMissingTopicIsAnAnswerOfTheBroker() {
    watch.answered(null, new TimeoutException("no answer"));
    assertEquals(1, state.away().size());
    watch.answered(null, new UnknownTopicOrPartitionException("deleted"));
    assertEquals(0, state.away().size());
  }
}
