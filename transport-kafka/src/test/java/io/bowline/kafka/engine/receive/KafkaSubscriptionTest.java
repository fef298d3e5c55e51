// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.engine.MemoryBudget;
import io.bowline.kafka.PlainKafka;
import io.bowline.kafka.engine.connect.ReadAheadLimits;
import io.bowline.testkit.Patience;
import io.bowline.transport.BrokerEvents;
import io.bowline.transport.ConsumingConnection;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Loss;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TagFilter;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A subscription on Kafka's own stand-in for a consumer, for what a broker does seldom. */
final class KafkaSubscriptionTest {
  private static final TopicPartition LANE_0 = new TopicPartition("orders", 0);
  private static final TopicPartition LANE_1 = new TopicPartition("orders", 1);

  private static final int MAX_SPAN = 1_000;

  /** With its objects, a record with this body takes a 256th of what the lanes share. */
  private static final byte[] LARGE =
      new byte[ReadAheadLimits.FETCH_BYTES / 256 - LaneFetchBuffer.RECORD_OVERHEAD_BYTES];

  /** How long a poll continues that finds nothing. */
  private static final Duration SHORT = Duration.ofMillis(20);

  /**
   * The timeout of a poll that has something to find: it returns at once, however slow the machine.
   */
  private static final Duration PATIENCE = Patience.limit();

  private static final Uuid TOPIC = Uuid.randomUuid();

  private final SubscribedTopicMonitor watch =
      new SubscribedTopicMonitor(
          "cluster", TOPIC, CompletableFuture::new, new ConsumingConnection(BrokerEvents.NONE));

  private final AtomicLong clockMillis = new AtomicLong(10_000_000);
  private final ScriptedLookups broker = new ScriptedLookups(TOPIC);
  private final Recorder lanes = new Recorder();
  private final ScriptedConsumer consumer = new ScriptedConsumer();
  private final ScriptedConsumer second = new ScriptedConsumer();
  private final SubscriptionSpec billing =
      new SubscriptionSpec(
          "orders",
          "billing",
          100,
          MAX_SPAN,
          SubscriptionSpec.DEFAULT_COMMIT_INTERVAL,
          TagFilter.ALL);
  private final KafkaSubscription subscription = subscription(billing, lanes, consumer, second);

  private KafkaSubscription subscription(
      SubscriptionSpec spec, LaneListener listener, ScriptedConsumer... clients) {
    Iterator<ScriptedConsumer> next = List.of(clients).iterator();
    return new KafkaSubscription(
        _ -> next.next(),
        spec,
        ReadAheadLimits.forGuaranteedBytes(ReadAheadLimits.FETCH_BYTES, 2),
        new MemoryBudget().fixedQuota(32 << 20),
        listener,
        Duration.ofSeconds(1),
        watch,
        broker,
        new UnreadableLaneDetector(_ -> Map.of()),
        new CompactionDetector(
            () -> CompletableFuture.completedFuture(Optional.of("delete")),
            _ -> CompletableFuture.completedFuture(false),
            "orders"),
        new ClockSetBackDetector(clockMillis::get, Duration.ofSeconds(45)),
        _ -> new CompletableFuture<>());
  }

  @BeforeEach
  void join() {
    broker.commit = new OffsetAndMetadata(0, watch.commitMetadata(TOPIC));
    subscription.start();
    consumer.updateBeginningOffsets(Map.of(LANE_0, 0L, LANE_1, 0L));
    consumer.schedulePollTask(() -> consumer.rebalance(List.of(LANE_0, LANE_1)));
    assertEquals(List.of(), subscription.poll(10, SHORT));
    assertEquals(List.of(), subscription.poll(10, Duration.ZERO)); // finds the positions
  }

  private void store(TopicPartition lane, int from, int to) {
    store(lane, from, to, new byte[0]);
  }

  private void store(TopicPartition lane, int from, int to, byte[] body) {
    IntStream.range(from, to)
        .forEach(offset ->
            consumer.addRecord(
                new ConsumerRecord<>("orders", lane.partition(), offset, null, body)));
  }

  private Map<TopicPartition, OffsetAndMetadata> offset(TopicPartition lane, long offset) {
    return Map.of(
        lane, new OffsetAndMetadata(offset, watch.commitMetadata(watch.confirmedTopicId())));
  }

  @Test
  void aClockThatIsSetBackEndsTheSubscriptionSoThatItIsOpenedAgain() {
    clockMillis.addAndGet(3_600_000);
    assertEquals(List.of(), subscription.poll(10, Duration.ZERO));
    clockMillis.addAndGet(-15_000);
    assertEquals(List.of(), subscription.poll(10, Duration.ZERO));
    clockMillis.addAndGet(-1_500);

    TransportException ended =
        assertThrows(TransportException.class, () -> subscription.poll(10, Duration.ZERO));

    assertTrue(String.valueOf(ended.getMessage()).contains("set back by 16 s"), ended::toString);
  }

  @Test
  void aCommitNeverPassesAnUnsettledMessage() {
    store(LANE_0, 0, 3);
    List<Delivery> three = subscription.poll(10, PATIENCE);
    assertTrue(subscription.accept(three.get(1)));
    assertTrue(subscription.accept(three.get(2)));
    subscription.poll(0, Duration.ZERO);
    assertEquals(Map.of(), consumer.lastCommit);
  }

  @Test
  void fetchedButUndeliveredRecordsAreNotCommitted() {
    store(LANE_0, 0, 3);
    List<Delivery> one = subscription.poll(1, PATIENCE);
    subscription.accept(one.getFirst());
    subscription.poll(0, Duration.ZERO);
    assertEquals(offset(LANE_0, 1), consumer.lastCommit);
  }

  @Test
  void whileDeliveriesFlowTheyAreCommittedInAPaceAndAllOnceNothingComes() {
    store(LANE_0, 0, 50_000);
    int polls = 0;
    for (int offset = 0; consumer.commits < 3; offset++, polls++) {
      subscription.accept(subscription.poll(1, PATIENCE).getFirst());
      assertTrue(offset < 49_999, "no third commit while 50,000 deliveries flowed");
    }
    assertTrue(polls > consumer.commits, "each poll committed");
    subscription.poll(0, Duration.ZERO);
    assertEquals(offset(LANE_0, polls), consumer.lastCommit);
  }

  @Test
  void aLongCommitIntervalIsKeptUntilNothingComes() {
    SubscriptionSpec hourly =
        new SubscriptionSpec(
            "orders", "billing", 100, MAX_SPAN, Duration.ofHours(1), TagFilter.ALL);
    ScriptedConsumer client = new ScriptedConsumer();
    KafkaSubscription rarely = subscription(hourly, new Recorder(), client);
    rarely.start();
    client.updateBeginningOffsets(Map.of(LANE_0, 0L));
    client.schedulePollTask(() -> client.rebalance(List.of(LANE_0)));
    assertEquals(List.of(), rarely.poll(10, SHORT));
    for (int offset = 0; offset < 1_000; offset++) {
      client.addRecord(new ConsumerRecord<>("orders", 0, offset, null, new byte[0]));
    }
    for (int offset = 0; offset < 1_000; offset++) {
      rarely.accept(rarely.poll(1, PATIENCE).getFirst());
      rarely.poll(1, _ -> 0, Duration.ZERO);
    }
    assertTrue(client.commits <= 1, client.commits + " commits");
    assertEquals(List.of(), rarely.poll(10, Duration.ZERO));
    assertEquals(offset(LANE_0, 1_000), client.lastCommit);
  }

  @Test
  void nothingWantedPausesEveryLaneAndWantingResumesThem() {
    subscription.poll(0, Duration.ZERO);
    assertEquals(Set.of(LANE_0, LANE_1), consumer.paused());
    subscription.poll(1, Duration.ZERO);
    assertEquals(Set.of(), consumer.paused());
  }

  @Test
  void aLaneAssignedWhileNothingIsWantedBeginsPaused() {
    TopicPartition fresh = new TopicPartition("orders", 2);
    consumer.updateBeginningOffsets(Map.of(fresh, 0L));
    consumer.schedulePollTask(() -> consumer.rebalance(List.of(LANE_0, LANE_1, fresh)));
    subscription.poll(0, Duration.ZERO);
    assertEquals(Set.of(LANE_0, LANE_1, fresh), consumer.paused());
  }

  @Test
  void aLaneFarAheadOfItsOldestUnsettledMessageIsReadNoFurther() {
    store(LANE_0, 0, 1);
    int far = MAX_SPAN;
    store(LANE_0, far, far + 1);
    List<Delivery> two = subscription.poll(10, PATIENCE);
    subscription.accept(two.get(1));
    store(LANE_0, far + 1, far + 2);
    store(LANE_1, 0, 1);
    assertEquals(List.of("1/0"), places(subscription.poll(10, PATIENCE)));
    assertEquals(
        Optional.of("it was read 1,000 offsets beyond its oldest unsettled message (maxSpan)"),
        TransportCapabilityLookup.lanePausing(subscription).laneLimit(0));
    assertEquals(
        Optional.empty(), TransportCapabilityLookup.lanePausing(subscription).laneLimit(1));
    subscription.accept(two.get(0));
    assertEquals(
        Optional.empty(), TransportCapabilityLookup.lanePausing(subscription).laneLimit(0));
    assertEquals(List.of("0/1001"), places(subscription.poll(10, PATIENCE)));
  }

  private static List<String> places(List<Delivery> deliveries) {
    return deliveries.stream().map(one -> one.lane() + "/" + one.position()).toList();
  }

  @Test
  void lanesTakeTurnsWithinTheirRoom() {
    store(LANE_0, 0, 9);
    assertEquals(List.of("0/0"), places(subscription.poll(1, PATIENCE)));
    store(LANE_1, 0, 9);
    assertEquals(List.of("0/1", "0/2"), places(subscription.poll(2, PATIENCE)));
    assertEquals(List.of("1/0", "1/1"), places(subscription.poll(2, PATIENCE)));
    assertEquals(
        List.of("0/3", "1/2", "1/3"), places(subscription.poll(9, lane -> lane + 1, PATIENCE)));
    assertEquals(2, TransportCapabilityLookup.lanePausing(subscription).laneCount());
  }

  @Test
  void aLaneIsPausedAloneAtItsShareUntilAQuarterOfItIsHandedOut() {
    store(LANE_0, 0, 256, LARGE);
    pollWithoutRoomUntil(() -> consumer.paused().equals(Set.of(LANE_0)));
    subscription.poll(63, PATIENCE);
    subscription.poll(9, _ -> 0, Duration.ZERO);
    pollWithoutRoomUntil(() -> consumer.paused().equals(Set.of(LANE_0)));
    subscription.poll(1, PATIENCE);
    pollWithoutRoomUntil(() -> consumer.paused().isEmpty());
  }

  @Test
  void recordsBeyondTheBoundAreFetchedAgainAndNotCommitted() {
    store(LANE_0, 0, 800, LARGE);
    pollWithoutRoomUntil(() -> consumer.paused().equals(Set.of(LANE_0)));
    assertEquals(768, consumer.position(LANE_0));
    subscription.poll(1_000, PATIENCE).forEach(subscription::accept);
    subscription.poll(0, Duration.ZERO);
    assertEquals(offset(LANE_0, 768), consumer.lastCommit);
  }

  @Test
  void onePollEmptiesTheClientSoThatItFetchesAgain() {
    returnInParts(5, 20);
    assertEquals(List.of("0/0"), places(subscription.poll(1, PATIENCE)));
    assertEquals(100, consumer.position(LANE_0));
  }

  @Test
  void theClientIsNotEmptiedBeyondTheShareOfALaneThatWaits() {
    returnInParts(10, 64);
    subscription.poll(1, _ -> 0, Duration.ZERO);
    assertEquals(256, consumer.position(LANE_0));
  }

  @Test
  void theClientKeepsWhatWouldHaveToBeFetchedAgain() {
    returnInParts(1, 500);
    consumer.schedulePollTask(() -> store(LANE_1, 0, 500, LARGE));
    subscription.poll(1, _ -> 0, Duration.ZERO);
    assertEquals(List.of(500L, 0L), List.of(consumer.position(LANE_0), consumer.position(LANE_1)));
  }

  private void returnInParts(int polls, int records) {
    for (int poll = 0; poll < polls; poll++) {
      int from = poll * records;
      consumer.schedulePollTask(() -> store(LANE_0, from, from + records, LARGE));
    }
  }

  private void pollWithoutRoomUntil(BooleanSupplier holds) {
    PlainKafka.await(() -> {
      assertEquals(List.of(), subscription.poll(9, _ -> 0, Duration.ZERO));
      return holds.getAsBoolean();
    });
  }

  @Test
  void theSizeOfADeliveryCountsBodyKeyAndHeaders() {
    ConsumerRecord<byte[], byte[]> record =
        new ConsumerRecord<>("orders", 0, 0, new byte[1], new byte[10]);
    record.headers().add("name", new byte[100]).add("null", null);
    consumer.addRecord(record);
    assertEquals(119, subscription.poll(1, PATIENCE).getFirst().size());
  }

  @Test
  void aCommitHeldUpByARebalanceIsTriedAgain() {
    store(LANE_0, 0, 1);
    subscription.accept(subscription.poll(1, PATIENCE).getFirst());
    consumer.commitFailures.add(new RebalanceInProgressException());
    consumer.commitFailures.add(new TimeoutException("slow"));
    consumer.commitFailures.add(new CommitFailedException());
    for (int attempt = 0; attempt < 4; attempt++) {
      subscription.poll(0, Duration.ZERO);
    }
    assertEquals(List.of(), List.copyOf(consumer.commitFailures));
    assertEquals(offset(LANE_0, 1), consumer.lastCommit);
  }

  @Test
  void readingContinuesWhileOneCommitIsUnansweredAndClosingCommitsTheRest() {
    consumer.answers = false;
    store(LANE_0, 0, 3);
    for (int i = 0; i < 3; i++) {
      subscription.accept(subscription.poll(1, PATIENCE).getFirst());
      subscription.poll(1, _ -> 0, SHORT);
    }
    assertEquals(1, consumer.unanswered.size());
    assertEquals(offset(LANE_0, 1), consumer.lastCommit);
    subscription.close();
    assertEquals(offset(LANE_0, 3), consumer.lastCommit);
  }

  @Test
  void closingWaitsForARebalanceAndCommitsWhatWasAcceptedWhileRevoking() {
    store(LANE_0, 0, 2);
    List<Delivery> two = subscription.poll(10, PATIENCE);
    subscription.accept(two.get(0));
    lanes.whileRevoking = () -> subscription.accept(two.get(1));
    lanes.heard.clear();
    consumer.commitFailures.add(new RebalanceInProgressException());
    consumer.commitFailures.add(new CommitFailedException()); // as for a stale member epoch
    subscription.close();
    assertEquals(offset(LANE_0, 2), consumer.lastCommit);
    assertEquals(List.of("revoking [0, 1]"), lanes.heard);
  }

  /** The client may go from one round of a rebalance to the next within one poll. */
  @Test
  void closingCommitsBetweenTwoRoundsOfARebalanceAndTakesNoNewLane() {
    store(LANE_0, 0, 1);
    subscription.accept(subscription.poll(10, PATIENCE).getFirst());
    lanes.heard.clear();
    consumer.rebalancing = true;
    consumer.schedulePollTask(() -> {
      consumer.rebalancing = false;
      consumer.rebalance(List.of(LANE_0, LANE_1, new TopicPartition("orders", 2)));
      consumer.rebalancing = true;
    });
    subscription.close();
    assertEquals(offset(LANE_0, 1), consumer.lastCommit);
    assertEquals(List.of("revoking [0, 1]"), lanes.heard);
  }

  @Test
  void closingCommitsNothingOfALaneThatIsLostMeanwhile() {
    store(LANE_0, 0, 1);
    subscription.accept(subscription.poll(10, PATIENCE).getFirst());
    consumer.commitFailures.add(new CommitFailedException());
    consumer.schedulePollTask(() -> consumer.lose(LANE_0));
    subscription.close();
    assertEquals(Map.of(), consumer.lastCommit);
  }

  @Test
  void closingEndsAlthoughARebalanceDoesNot() {
    store(LANE_0, 0, 1);
    subscription.accept(subscription.poll(10, PATIENCE).getFirst());
    consumer.rebalancing = true;
    subscription.close();
    assertTrue(consumer.closed());
  }

  @Test
  void aFailedPeriodicCommitIsRepeatedWithoutFurtherMessages() {
    store(LANE_0, 0, 1);
    subscription.accept(subscription.poll(1, PATIENCE).getFirst());
    consumer.commitFailures.add(new TimeoutException("slow"));
    pollWithoutRoomUntil(() -> consumer.lastCommit.equals(offset(LANE_0, 1)));
  }

  @Test
  void aPeriodicCommitWithoutPermissionEndsTheSubscription() {
    store(LANE_0, 0, 1);
    subscription.accept(subscription.poll(1, PATIENCE).getFirst());
    consumer.commitFailures.add(GroupAuthorizationException.forGroupId("billing"));
    assertThrows(TransportException.class, () -> subscription.poll(1, _ -> 0, PATIENCE));
  }

  @Test
  void theLateAnswerToACommitDoesNotCountForALogThatWasCut() {
    consumer.answers = false;
    store(LANE_0, 0, 6);
    subscription.poll(10, PATIENCE).forEach(subscription::accept);
    pollWithoutRoomUntil(() -> !consumer.unanswered.isEmpty());
    consumer.setPollException(new LogTruncationException(Map.of(LANE_0, 6L), offset(LANE_0, 4)));
    pollWithoutRoomUntil(() -> lanes.heard.contains("TRUNCATION 0"));
    consumer.unanswered.remove().run();
    subscription.close();
    assertEquals(offset(LANE_0, 0), consumer.lastCommit);
  }

  @Test
  void revokedLanesAreSettledCommittedAndLetGo() {
    store(LANE_1, 0, 2);
    List<Delivery> two = subscription.poll(10, PATIENCE);
    lanes.whileRevoking = () -> assertTrue(subscription.accept(two.get(0)));
    consumer.schedulePollTask(() -> consumer.rebalance(List.of(LANE_0)));
    subscription.poll(10, SHORT);
    assertEquals(offset(LANE_1, 1), consumer.lastCommit);
    assertFalse(subscription.accept(two.get(1)), "no longer ours");
    assertEquals(List.of("assigned [0, 1]", "revoking [1]"), lanes.heard);
  }

  @Test
  void lostLanesAreCommittedNoMore() {
    store(LANE_1, 0, 2);
    List<Delivery> two = subscription.poll(10, PATIENCE);
    subscription.accept(two.get(0));
    lanes.whileLost = () -> assertFalse(subscription.accept(two.get(1)));
    consumer.schedulePollTask(() -> consumer.lose(LANE_1));
    consumer.commitFailures.add(new CommitFailedException());
    subscription.poll(10, SHORT);
    assertEquals(Map.of(), consumer.lastCommit);
    assertEquals(List.of("assigned [0, 1]", "lost [1]"), lanes.heard);
  }

  @Test
  void aCutLogIsReadAgainFromItsOldestMessage() {
    store(LANE_0, 0, 6);
    List<Delivery> six = subscription.poll(10, PATIENCE);
    subscription.accept(six.get(0));
    subscription.poll(0, Duration.ZERO);
    consumer.setPollException(
        new LogTruncationException(
            Map.of(LANE_0, 6L),
            Map.of(
                LANE_0, new OffsetAndMetadata(4, watch.commitMetadata(watch.confirmedTopicId())))));
    subscription.poll(10, Duration.ZERO);
    subscription.poll(10, Duration.ZERO);
    assertEquals(0, consumer.position(LANE_0));
    assertEquals(offset(LANE_0, 0), consumer.lastCommit);
    assertFalse(subscription.accept(six.get(1)), "to come again");
    assertEquals(
        List.of("assigned [0, 1]", "lost [0]", "assigned [0]", "TRUNCATION 0"), lanes.heard);
  }

  @Test
  void aPositionPassedByRetentionGoesOnAtTheOldest() {
    store(LANE_0, 0, 1);
    subscription.accept(subscription.poll(10, PATIENCE).getFirst());
    consumer.updateBeginningOffsets(Map.of(LANE_0, 5L));
    broker.oldest = 5;
    store(LANE_0, 5, 6);
    assertEquals("5", subscription.poll(10, PATIENCE).getFirst().position());
    assertEquals(List.of("assigned [0, 1]", "RETENTION 0"), lanes.heard, "no delivery is void");
  }

  @Test
  void aLossByRetentionIsReportedAfterTheRecordsBeforeIt() {
    store(LANE_0, 0, 1);
    subscription.poll(9, _ -> 0, SHORT);
    broker.oldest = 5;
    consumer.setPollException(new OffsetOutOfRangeException(Map.of(LANE_0, 1L)));
    subscription.poll(9, _ -> 0, Duration.ZERO);
    subscription.poll(9, _ -> 0, Duration.ZERO);
    assertEquals(List.of("0/0"), places(subscription.poll(9, PATIENCE)));
    assertEquals(List.of("assigned [0, 1]"), lanes.heard);
    subscription.poll(9, Duration.ZERO);
    assertEquals(List.of("assigned [0, 1]", "RETENTION 0"), lanes.heard);
  }

  /** A rebalance may take the partition away between the complaint and its answer. */
  @Test
  void aComplaintAboutARevokedPartitionMovesNoOther() {
    store(LANE_0, 0, 2);
    assertEquals(2, subscription.poll(10, PATIENCE).size());
    consumer.setPollException(
        new OffsetOutOfRangeException(Map.of(new TopicPartition("orders", 2), 7L)));
    subscription.poll(10, Duration.ZERO);
    subscription.poll(10, Duration.ZERO);
    assertEquals(2, consumer.position(LANE_0));
    assertEquals(List.of("assigned [0, 1]"), lanes.heard);
  }

  @Test
  void aLaneIsNeitherReadNorCommittedUntilItsCommitIsKnown() {
    TopicPartition fresh = new TopicPartition("orders", 2);
    broker.failure = new TimeoutException("no answer");
    consumer.schedulePollTask(() -> consumer.rebalance(List.of(LANE_0, LANE_1, fresh)));
    subscription.poll(10, Duration.ZERO);
    store(fresh, 0, 9);
    store(LANE_0, 0, 1);
    assertEquals(List.of(0), subscription.poll(10, PATIENCE).stream().map(Delivery::lane).toList());
    assertEquals(List.of(), subscription.poll(10, SHORT));
    assertEquals(Map.of(), consumer.lastCommit);
    broker.failure = null;
    broker.commit = new OffsetAndMetadata(7, watch.commitMetadata(TOPIC));
    assertEquals("7", subscription.poll(10, PATIENCE).getFirst().position());
  }

  /** The client may have taken a leader epoch of the deleted topic from a commit. */
  @Test
  void aTopicThatWasCreatedAgainIsReadByAnotherClient() {
    store(LANE_0, 0, 1);
    Delivery old = subscription.poll(10, PATIENCE).getFirst();
    broker.topic = Uuid.randomUuid();
    broker.commit = null;
    for (int i = 0; i < SubscribedTopicMonitor.ANSWERS_TO_CONFIRM_NEW_ID; i++) {
      watch.onLookupCompleted(new SubscribedTopicMonitor.TopicSnapshot(broker.topic, 2), null);
    }
    second.schedulePollTask(() -> second.rebalance(List.of(LANE_0)));
    subscription.poll(10, Duration.ZERO);
    subscription.poll(10, Duration.ZERO);
    assertTrue(consumer.closed());
    assertFalse(subscription.accept(old));
    assertEquals(
        List.of("assigned [0, 1]", "lost [0, 1]", "assigned [0]", "DELETION 0"), lanes.heard);
    assertEquals(offset(LANE_0, 0), second.lastCommit);
    second.addRecord(new ConsumerRecord<>("orders", 0, 0, null, new byte[0]));
    assertEquals(1, subscription.poll(10, PATIENCE).getFirst().attempt());
  }

  @Test
  void troubleThatPassesIsNoException() {
    consumer.setPollException(new KafkaException("a record is corrupt"));
    assertEquals(List.of(), subscription.poll(10, Duration.ZERO));
    store(LANE_0, 0, 1);
    assertEquals(1, subscription.poll(10, PATIENCE).size());
  }

  @Test
  void troubleThatStaysEndsTheSubscription() {
    consumer.setPollException(GroupAuthorizationException.forGroupId("billing"));
    TransportException end =
        assertThrows(TransportException.class, () -> subscription.poll(10, SHORT));
    assertEquals(Verdict.REFUSED, end.verdict());
    assertEquals(end, assertThrows(TransportException.class, () -> subscription.poll(1, SHORT)));
  }

  @Test
  void anInterruptedThreadPollsNothingAndClosesInOrder() {
    store(LANE_0, 0, 1);
    subscription.accept(subscription.poll(10, PATIENCE).getFirst());
    assertEquals(List.of(), subscription.poll(0, Duration.ZERO)); // commits, so no commit is due
    store(LANE_0, 1, 2);
    Thread.currentThread().interrupt();
    assertEquals(List.of(), subscription.poll(10, SHORT));
    subscription.close();
    assertTrue(Thread.interrupted());
    assertTrue(consumer.closed());
    assertEquals(offset(LANE_0, 1), consumer.lastCommit);
  }

  @Test
  void afterCloseAcceptAndPollAreRefused() {
    store(LANE_0, 0, 1);
    Delivery one = subscription.poll(10, PATIENCE).getFirst();
    subscription.close();
    subscription.close();
    assertFalse(subscription.accept(one));
    assertThrows(IllegalStateException.class, () -> subscription.poll(1, SHORT));
  }

  private static final class Recorder implements LaneListener {
    private final List<String> heard = new ArrayList<>();
    private Runnable whileRevoking = () -> {};
    private Runnable whileLost = () -> {};

    @Override
    public void assigned(Set<Integer> lanes) {
      heard.add("assigned " + lanes);
    }

    @Override
    public void revoking(Set<Integer> lanes) {
      heard.add("revoking " + lanes);
      whileRevoking.run();
    }

    @Override
    public void lost(Set<Integer> lanes) {
      heard.add("lost " + lanes);
      whileLost.run();
    }

    @Override
    public void missed(Loss loss) {
      heard.add(loss.cause() + " " + loss.lane());
    }
  }
}
