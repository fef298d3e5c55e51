// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.kafka.engine.message.KafkaDelivery;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When a consumer commits whose usual interval is 10 ms, and that may wait for 250 ms. */
final class PostponedCommitsTest {
  private final ScriptedConsumer client = new ScriptedConsumer();
  private final AssignedLaneTracker lanes = new AssignedLaneTracker("orders", 100_000);
  private final OffsetCommitter committer =
      new OffsetCommitter(client, lanes, "orders of billing", Duration.ofMillis(10));
  private final long startNanos = System.nanoTime();
  private final List<Long> commitMillis = new ArrayList<>();
  private long millis;
  private long nextOffset;

  @BeforeEach
  void postpone() {
    lanes.assign(Set.of(0));
    committer.postponeCommitsUpTo(Duration.ofMillis(250));
  }

  @Test
  void steadyTrafficIsCommittedFourTimesASecondAndItsEndSoon() {
    acceptEachMillisecondUntil(600);
    while (millis < 1_000) {
      passMillisecond();
    }
    assertEquals(List.of(0L, 250L, 500L, 609L), commitMillis);
  }

  @Test
  void aDeadLetterIsCommittedAsSoonAsTheMessagesBeforeItAre() {
    acceptEachMillisecondUntil(50);
    KafkaDelivery slow = handOut();
    accept(handOut());
    committer.commitLastAcceptedPromptly();
    acceptEachMillisecondUntil(100);
    accept(slow);
    acceptEachMillisecondUntil(400);
    assertEquals(List.of(0L, 50L, 100L, 350L), commitMillis);
  }

  private void acceptEachMillisecondUntil(long end) {
    while (millis < end) {
      accept(handOut());
      passMillisecond();
    }
  }

  private KafkaDelivery handOut() {
    return Objects.requireNonNull(
        lanes.handOut(new ConsumerRecord<>("orders", 0, nextOffset++, new byte[0], new byte[0])));
  }

  private void accept(KafkaDelivery delivery) {
    committer.onMessageAccepted(delivery.lane(), delivery.offset());
    assertTrue(delivery.tryMarkSettled() && lanes.markAccepted(delivery));
  }

  private void passMillisecond() {
    committer.commitIfDue(startNanos + Duration.ofMillis(millis).toNanos());
    if (client.commits > commitMillis.size()) {
      commitMillis.add(millis);
    }
    millis++;
  }
}
