// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.kafka.engine.connect.ReadAheadLimits;
import io.bowline.kafka.engine.connect.UninterruptibleCalls;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Pauses lanes in the client, which still sends heartbeats and takes part in rebalances while no
 * messages are wanted. Only passes on changes.
 *
 * <p>The client keeps what it has fetched for a paused lane, and with it the whole response, also
 * the part of other lanes. It has no call that drops this, but does so if the lane is not paused
 * and has another position. So a lane is <em>evicted</em>: it is resumed at an offset that no log
 * has, until the broker rejects that. This happens when the client has received {@link
 * ReadAheadLimits#maxClientBufferBytes} since the lane was paused, which bounds all that it keeps.
 *
 * <p>Confined to the polling thread.
 */
final class LanePauser {
  /**
   * An offset that no log has. Seeking a lane to it makes Kafka's client drop what it has buffered
   * for that lane.
   */
  static final long BUFFER_EVICTION_OFFSET = Long.MAX_VALUE;

  private final Consumer<byte[], byte[]> consumer;
  private final AssignedLaneTracker lanes;
  private final FetchedRecordBuffer fetchedRecords;
  private final ReadAheadLimits readAhead;
  private final @Nullable Metric receivedBytesMetric;
  private final Set<Integer> paused = new HashSet<>();
  private final Set<Integer> lanesInBufferEviction = new HashSet<>();

  /**
   * For each lane of which Kafka's client may still buffer records, the client's total of received
   * bytes when the lane was paused.
   */
  private final Map<Integer, Long> receivedBytesAtPause = new HashMap<>();

  private Set<TopicPartition> lastPolledPartitions = Set.of();

  LanePauser(
      Consumer<byte[], byte[]> consumer,
      AssignedLaneTracker lanes,
      FetchedRecordBuffer fetchedRecords,
      ReadAheadLimits readAhead) {
    this.consumer = consumer;
    this.lanes = lanes;
    this.fetchedRecords = fetchedRecords;
    this.readAhead = readAhead;
    this.receivedBytesMetric =
        consumer.metrics().values().stream()
            .filter(metric -> metric.metricName().group().equals("consumer-metrics"))
            .filter(metric -> metric.metricName().name().equals("incoming-byte-total"))
            .findAny()
            .orElse(null);
  }

  /**
   * Pauses and resumes lanes, and makes Kafka's client drop a paused lane's buffered records once
   * they exceed the memory limit.
   *
   * @param lacksPosition whether a lane has no position, and must be paused
   * @param shouldPause whether nothing should be fetched for a lane that has one
   */
  void pauseAndResumeLanes(IntPredicate lacksPosition, IntPredicate shouldPause) {
    Set<Integer> pause = new HashSet<>();
    Set<Integer> resume = new HashSet<>();
    long now = receivedBytesAtPause.isEmpty() ? 0 : receivedBytes();
    for (int lane : lanes.lanes()) {
      boolean stop = lacksPosition.test(lane);
      if (!stop && shouldPause.test(lane)) {
        Long pausedAt = receivedBytesAtPause.get(lane);
        if (pausedAt != null && now - pausedAt > readAhead.maxClientBufferBytes()) {
          evictClientBuffer(lane);
        }
        stop = !lanesInBufferEviction.contains(lane);
      } else if (!stop && lanesInBufferEviction.contains(lane)) {
        endBufferEviction(lane);
      }
      if (stop != paused.contains(lane)) {
        (stop ? pause : resume).add(lane);
      }
    }
    if (!pause.isEmpty()) {
      pauseInClient(pause);
      Long since = receivedBytes();
      pause.forEach(lane -> receivedBytesAtPause.putIfAbsent(lane, since));
    }
    if (!resume.isEmpty()) {
      UninterruptibleCalls.runRetryingOnInterrupt(() -> consumer.resume(toPartitions(resume)));
      paused.removeAll(resume);
    }
  }

  /**
   * Stops tracking the client's buffer for resumed lanes, once a poll shows that none of their
   * records is left in it.
   */
  void onPolled(ConsumerRecords<byte[], byte[]> records) {
    Set<TopicPartition> returned = records.partitions();
    receivedBytesAtPause
        .keySet()
        .removeIf(
            lane -> isFetching(lane) && isClientBufferDrained(lanes.toPartition(lane), returned));
    lastPolledPartitions = Set.copyOf(returned); // a view would keep the records in memory
  }

  /**
   * Whether Kafka's client has no more buffered records of a partition. A poll shows that by being
   * empty or moving on, since the client returns all records of one partition before those of
   * another.
   */
  private boolean isClientBufferDrained(
      TopicPartition partition, Set<TopicPartition> polledPartitions) {
    return polledPartitions.isEmpty()
        || (lastPolledPartitions.contains(partition)
            && !polledPartitions.equals(Set.of(partition)));
  }

  /** At most how much the client keeps for paused lanes, besides its latest response. */
  long estimateRetainedBytes() {
    return receivedBytesAtPause.isEmpty()
        ? 0
        : Math.min(
            Math.max(0, readAhead.maxClientBufferBytes()),
            receivedBytes() - Collections.min(receivedBytesAtPause.values()));
  }

  /** Whether the client fetches records of an assigned lane. */
  boolean isFetching(int lane) {
    return !paused.contains(lane) && !lanesInBufferEviction.contains(lane);
  }

  /**
   * Makes the client drop what it has fetched for a lane that has a position, for as long as the
   * lane should not be fetched.
   */
  void evictClientBuffer(int lane) {
    if (lanesInBufferEviction.add(lane)) {
      UninterruptibleCalls.runRetryingOnInterrupt(
          () -> consumer.seek(lanes.toPartition(lane), BUFFER_EVICTION_OFFSET));
    }
  }

  /**
   * Pauses a lane and restores its position after the broker has rejected {@link
   * #BUFFER_EVICTION_OFFSET}, which shows that Kafka's client has dropped the lane's buffered
   * records.
   *
   * @return false if no such eviction was under way, so that the offset came from a commit
   */
  boolean tryCompleteBufferEviction(int lane) {
    if (!lanesInBufferEviction.contains(lane)) {
      return false;
    }
    pauseInClient(Set.of(lane));
    receivedBytesAtPause.remove(lane);
    endBufferEviction(lane);
    return true;
  }

  private void endBufferEviction(int lane) {
    lanesInBufferEviction.remove(lane);
    seekToNextFetchPosition(lane);
  }

  /** Moves the client back to the first offset of a lane that is not among the fetched records. */
  void seekToNextFetchPosition(int lane) {
    if (!lanesInBufferEviction.contains(lane)) {
      UninterruptibleCalls.runRetryingOnInterrupt(
          () -> consumer.seek(lanes.toPartition(lane), fetchedRecords.nextFetchPosition(lane)));
    }
  }

  /**
   * Pauses lanes that wait for a position, and gives them one that is never read. Without one, the
   * client would fetch the commit itself.
   */
  void pauseUntilPositioned(Set<Integer> waitingLanes) {
    dropLanes(waitingLanes);
    pauseInClient(waitingLanes);
    waitingLanes.forEach(lane ->
        UninterruptibleCalls.runRetryingOnInterrupt(
            () -> consumer.seek(lanes.toPartition(lane), 0)));
  }

  /** Forgets the pauses and evictions of these lanes, for example after they were revoked. */
  void dropLanes(Set<Integer> droppedLanes) {
    paused.removeAll(droppedLanes);
    lanesInBufferEviction.removeAll(droppedLanes);
    receivedBytesAtPause.keySet().removeAll(droppedLanes);
  }

  private void pauseInClient(Set<Integer> laneNumbers) {
    UninterruptibleCalls.runRetryingOnInterrupt(() -> consumer.pause(toPartitions(laneNumbers)));
    paused.addAll(laneNumbers);
  }

  private long receivedBytes() {
    return receivedBytesMetric != null && receivedBytesMetric.metricValue() instanceof Double bytes
        ? bytes.longValue()
        : 0;
  }

  private Collection<TopicPartition> toPartitions(Set<Integer> laneNumbers) {
    return laneNumbers.stream().map(lanes::toPartition).toList();
  }
}
