// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.kafka.engine.message.KafkaDelivery;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.OffsetMetadataTooLarge;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What commits say about the finished offsets behind a waiting one, in virtual time. */
final class FinishedOffsetsTest {
  private static final String TOPIC = "bowline-topic=NlYow4sDTe6xfU4lhR1Eag@cluster";

  /** Format 11, which is never changed. */
  private static final String GOLDEN = TOPIC + ";finished=10:3:1,2,2,1.";

  private static final int EPOCH = 3;

  /** An owner of lane 0. */
  private static final class Member {
    final ScriptedConsumer client = new ScriptedConsumer();
    final AssignedLaneTracker lanes = new AssignedLaneTracker("orders", 100_000);
    final OffsetCommitter committer =
        new OffsetCommitter(client, lanes, "orders of billing", Duration.ofMillis(10));
    long nanos = System.nanoTime();

    Member(long offset, String metadata) {
      var commit = new OffsetAndMetadata(offset, Optional.of(EPOCH), metadata);
      lanes.setCommitMetadata(TOPIC);
      lanes.setListsFinishedOffsets(true);
      lanes.assign(Set.of(0));
      lanes.setStartOffset(0, offset, true);
      lanes.restoreFinished(0, commit);
      lanes.advancePosition(0, commit);
      client.lastCommit = Map.of(new TopicPartition("orders", 0), commit);
    }

    KafkaDelivery read(long offset, Optional<Integer> epoch) {
      byte[] none = {};
      return Objects.requireNonNull(
          lanes.handOut(
              new ConsumerRecord<>(
                  "orders",
                  0,
                  offset,
                  0,
                  TimestampType.CREATE_TIME,
                  0,
                  0,
                  none,
                  none,
                  new RecordHeaders(),
                  epoch)));
    }

    List<KafkaDelivery> read(long from, long to, int epoch) {
      return LongStream.range(from, to).mapToObj(at -> read(at, Optional.of(epoch))).toList();
    }

    List<Long> skipped(List<KafkaDelivery> deliveries) {
      return deliveries.stream()
          .filter(lanes::wasFinishedBefore)
          .map(KafkaDelivery::offset)
          .toList();
    }

    void accept(KafkaDelivery delivery) {
      committer.onMessageAccepted(0, delivery.offset());
      assertTrue(lanes.markAccepted(delivery));
    }

    void acceptOddOffsets(long from, long to) {
      read(from, to, EPOCH).stream().filter(one -> one.offset() % 2 == 1).forEach(this::accept);
    }

    void passMillis(int millis) {
      for (int i = 0; i < millis; i++) {
        nanos += 1_000_000;
        committer.commitIfDue(nanos);
      }
    }

    OffsetAndMetadata committed() {
      return client.lastCommit.values().iterator().next();
    }

    Member handOver() {
      committer.commitAndWait();
      return new Member(committed().offset(), committed().metadata());
    }
  }

  private static List<Long> skippedWith(long offset, String metadata) {
    Member member = new Member(offset, metadata);
    return member.skipped(member.read(offset, 20, EPOCH));
  }

  @Test
  void theGoldenSampleIsWrittenAndRead() {
    Member member = new Member(10, TOPIC);
    List<KafkaDelivery> read = member.read(10, 20, EPOCH);
    List.of(1, 2, 5).forEach(index -> member.accept(read.get(index)));

    assertEquals(GOLDEN, member.handOver().committed().metadata());
    assertEquals(List.of(11L, 12L, 15L), skippedWith(10, GOLDEN));
  }

  @Test
  void metadataThatIsCutOffSkipsNothing() {
    for (int length = 0; length < GOLDEN.length(); length++) {
      assertEquals(List.of(), skippedWith(10, GOLDEN.substring(0, length)));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"owner\":\"another program\"}",
        ";finished=10:3:1,2.",
        "bowline-topic=AAAow4sDTe6xfU4lhR1Eag@cluster;finished=10:3:1,2.",
        TOPIC + "2;finished=10:3:1,2.",
        TOPIC + ";finished=9:3:1,2.",
        TOPIC + ";finished=10:3:1,2,1.",
        TOPIC + ";finished=10:3:1,2,0,1.",
        TOPIC + ";finished=10:3:1,-2.",
        TOPIC + ";finished=10:3:1,99999999999999999999.",
        TOPIC + ";finished=10:3:1,2.more"
      })
  void metadataOfAnotherProgramTopicClusterOrPositionSkipsNothing(String metadata) {
    assertEquals(List.of(), skippedWith(10, metadata));
  }

  @Test
  void aListDoesNotHideThatItsTopicWasDeleted() {
    var commit = new OffsetAndMetadata(10, GOLDEN);
    Uuid same = Uuid.fromString("NlYow4sDTe6xfU4lhR1Eag");
    assertFalse(SubscribedTopicMonitor.isForDeletedTopic(commit, same, "cluster"));
    assertTrue(SubscribedTopicMonitor.isForDeletedTopic(commit, Uuid.randomUuid(), "cluster"));
  }

  @Test
  void recordsThatALaterLeaderStoredUnderListedOffsetsAreNotSkippedByAnyOwner() {
    Member member = new Member(10, GOLDEN);
    assertEquals(List.of(11L), member.skipped(member.read(10, 12, EPOCH)));
    assertEquals(List.of(), member.skipped(member.read(12, 14, EPOCH + 1)));

    assertEquals(TOPIC + ";finished=10:4:1,1.", member.handOver().committed().metadata());
  }

  @Test
  void aRecordWithoutALeaderEpochIsNotSkipped() {
    Member member = new Member(10, GOLDEN);
    assertFalse(member.lanes.wasFinishedBefore(member.read(11, Optional.empty())));
  }

  @Test
  void aMessageThatIsRepeatedIsFollowedByAllLaterOnes() {
    Member member = new Member(10, GOLDEN);
    List<KafkaDelivery> read = member.read(10, 20, EPOCH);
    member.lanes.forgetFinishedFrom(read.get(2));

    assertEquals(List.of(11L), member.skipped(read));
    member.passMillis(20);
    assertEquals(TOPIC + ";finished=10:3:1,1.", member.committed().metadata());
  }

  @Test
  void aNewOwnerKeepsTheListWhileItsOffsetMoves() {
    Member member = new Member(10, GOLDEN);
    member.passMillis(20);
    assertEquals(0, member.client.commits);
    member.accept(member.read(10, 11, EPOCH).getFirst());
    member.passMillis(20);
    assertEquals(TOPIC + ";finished=11:3:0,2,2,1.", member.committed().metadata());
  }

  @Test
  void anIdleLaneCommitsItsListOnceAlthoughItsOffsetStays() {
    Member member = new Member(10, TOPIC);
    member.acceptOddOffsets(10, 12);
    member.passMillis(5_000);

    assertEquals(TOPIC + ";finished=10:3:1,1.", member.committed().metadata());
    assertEquals(1, member.client.commits);
  }

  @Test
  void aBusyLaneBehindAWaitingMessageCommitsOnceASecond() {
    Member member = new Member(10, TOPIC);
    member.read(10, 11, EPOCH);
    for (int offset = 11; offset < 5_500; offset++) {
      member.accept(member.read(offset, Optional.of(EPOCH)));
      member.passMillis(1);
    }
    assertEquals(5, member.client.commits);
  }

  @Test
  void handlersThatFinishALittleOutOfOrderCauseNoList() {
    Member member = new Member(0, TOPIC);
    for (int offset = 0; offset < 200; offset += 2) {
      List<KafkaDelivery> two = member.read(offset, offset + 2, EPOCH);
      member.accept(two.get(1));
      member.passMillis(100);
      assertEquals(TOPIC, member.committed().metadata());
      member.accept(two.get(0));
    }
  }

  @Test
  void aListThatDoesNotFitKeepsItsLowestOffsets() {
    Member member = new Member(0, TOPIC);
    member.acceptOddOffsets(0, 10_000);
    Member next = member.handOver();

    assertTrue(next.committed().metadata().length() <= 4_096);
    assertEquals(
        LongStream.range(0, 1_009).map(n -> 2 * n + 1).boxed().toList(),
        next.skipped(next.read(0, 10_000, EPOCH)));
  }

  @Test
  void aLastCommitThatIsRefusedIsRepeatedWithShorterListsAndThenWithout() {
    Member member = new Member(9, TOPIC);
    member.acceptOddOffsets(9, 30);
    member.client.commitFailures.add(new OffsetMetadataTooLarge("too large"));
    member.committer.commitAndWait();
    assertEquals(TOPIC + ";finished=10:3:1,1,1,1,1,1.", member.committed().metadata());

    member.acceptOddOffsets(30, 32);
    member.lanes.markAccepted(member.read(10, Optional.of(EPOCH)));
    member.client.commitFailures.add(new KafkaException("another broker's answer"));
    member.committer.commitAndWait();
    assertEquals(new OffsetAndMetadata(12, Optional.of(EPOCH), TOPIC), member.committed());
  }

  @Test
  void aPeriodicCommitThatIsRefusedIsRepeatedWithShorterLists() {
    Member member = new Member(10, TOPIC);
    member.acceptOddOffsets(10, 30);
    member.client.commitFailures.add(new OffsetMetadataTooLarge("too large"));
    member.passMillis(3_000);
    assertEquals(TOPIC + ";finished=10:3:1,1,1,1,1,1.", member.committed().metadata());
  }

  @Test
  void overManyOwnersExactlyTheAcceptedOffsetsAreSkipped() {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      Set<Long> accepted = new TreeSet<>();
      Member member = new Member(0, TOPIC);
      for (int owner = 0; owner < 8; owner++) {
        long from = member.committed().offset();
        for (KafkaDelivery one : member.read(from, from + random.nextInt(60), EPOCH)) {
          assertEquals(
              accepted.contains(one.offset()), member.lanes.wasFinishedBefore(one), "seed " + seed);
          if (random.nextInt(3) > 0) {
            member.accept(one);
            accepted.add(one.offset());
          }
          member.passMillis(random.nextInt(50));
        }
        member = member.handOver();
      }
    }
  }
}
