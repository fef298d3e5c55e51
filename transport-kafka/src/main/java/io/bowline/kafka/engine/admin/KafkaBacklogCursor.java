// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.admin;

import io.bowline.kafka.engine.connect.KafkaErrorClassifier;
import io.bowline.kafka.engine.connect.KafkaErrorClassifier.FailurePhase;
import io.bowline.kafka.engine.message.KafkaDelivery;
import io.bowline.message.Lanes;
import io.bowline.message.Received.Origin;
import io.bowline.message.engine.BinaryKeyCodec;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.Delivery;
import io.bowline.transport.Loss;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Reads ranges of offsets with a consumer that has no group. Confined to one thread. */
final class KafkaBacklogCursor implements BacklogCursor {
  /** The upper end of a search by time, in milliseconds since 1970: the year 2109. */
  private static final long LATEST_TIMESTAMP = 1L << 42;

  /**
   * How far a read goes beyond the end of a range of time. Producers set the timestamps, so a
   * record may be stored after others with later ones.
   */
  private static final Duration MAX_TIMESTAMP_DISORDER = Duration.ofMinutes(1);

  /**
   * The offsets of a partition.
   *
   * @param oldest the first that is retained
   * @param firstUnread the first that the group has not read
   * @param end the offset after the last
   */
  record OffsetRange(TopicPartition partition, long oldest, long firstUnread, long end) {
    boolean hasUnread() {
      return firstUnread < end;
    }

    /** Returns the range of the last offsets that the group has read, up to the given number. */
    OffsetRange lastReadRange(int maxOffsets) {
      return new OffsetRange(
          partition, oldest, Math.max(oldest, firstUnread - maxOffsets), firstUnread);
    }
  }

  /** What a group has not read of each partition, and what it has lost. */
  record UnreadRanges(String topic, List<OffsetRange> ranges, List<Loss> losses) {}

  private final Consumer<byte[], byte[]> consumer;
  private final UnreadRanges unreadRanges;
  private final Duration positionTimeout;

  /** The ends of the partitions that are still being read. */
  private final Map<TopicPartition, Long> endOffsets = new HashMap<>();

  /** The ranges that are read, of the partitions that have any. */
  private List<OffsetRange> selectedRanges = List.of();

  private long totalOffsetCount;

  /**
   * Creates a cursor that reads with this consumer, and closes it at the end.
   *
   * @param positionTimeout the longest wait for a position
   */
  KafkaBacklogCursor(
      Consumer<byte[], byte[]> consumer, UnreadRanges unreadRanges, Duration positionTimeout) {
    this.consumer = consumer;
    this.unreadRanges = unreadRanges;
    this.positionTimeout = positionTimeout;
    assignAndSeek(unreadRanges.ranges, OffsetRange::firstUnread);
  }

  private void assignAndSeek(List<OffsetRange> ranges, ToLongFunction<OffsetRange> startOffsetOf) {
    List<OffsetRange> filled =
        ranges.stream().filter(one -> startOffsetOf.applyAsLong(one) < one.end).toList();
    selectedRanges = filled;
    endOffsets.clear();
    filled.forEach(range -> endOffsets.put(range.partition, range.end));
    consumer.assign(Set.copyOf(endOffsets.keySet()));
    filled.forEach(range -> consumer.seek(range.partition, startOffsetOf.applyAsLong(range)));
    totalOffsetCount = countFrom(filled, startOffsetOf);
  }

  @Override
  public Predicate<Origin> unacknowledged() {
    Map<Integer, Long> from = new HashMap<>();
    unreadRanges.ranges.forEach(range -> from.put(range.partition.partition(), range.firstUnread));
    return at -> Long.parseLong(at.position()) >= from.getOrDefault(at.lane(), 0L);
  }

  @Override
  public void rewind(@Nullable String key) {
    List<OffsetRange> all = unreadRanges.ranges;
    if (key == null || BinaryKeyCodec.mayBeBinary(key)) {
      assignAndSeek(all, OffsetRange::oldest);
      return;
    }
    Set<Integer> lanes = new HashSet<>();
    // The key's partition is computed for every smaller partition count too, since the topic
    // may have grown.
    for (int count = 1; count <= all.size(); count++) {
      lanes.add(Lanes.of(key, count));
    }
    assignAndSeek(
        all.stream().filter(range -> lanes.contains(range.partition.partition())).toList(),
        OffsetRange::oldest);
  }

  /**
   * Kafka finds the first record with at least a timestamp, so the start is exact. It cannot find
   * the last record below a timestamp, so any record behind the end may belong to the range.
   */
  @Override
  public boolean narrowToTime(@Nullable Instant since, @Nullable Instant until) {
    Map<TopicPartition, OffsetAndTimestamp> firsts = findFirstRecordsFrom(since);
    Map<TopicPartition, OffsetAndTimestamp> beyond =
        findFirstRecordsFrom(until == null ? null : until.plus(MAX_TIMESTAMP_DISORDER));
    long now = System.currentTimeMillis();
    List<OffsetRange> narrowed = new ArrayList<>();
    boolean keepsAllEnds = true;
    for (OffsetRange range : selectedRanges) {
      OffsetAndTimestamp first = firsts.get(range.partition);
      OffsetAndTimestamp later = beyond.get(range.partition);
      long from = since == null ? range.oldest : first == null ? range.end : first.offset();
      // A timestamp in the future is wrong, and says nothing about the records after it.
      long end =
          later == null || later.timestamp() > now
              ? range.end
              : Math.min(range.end, later.offset());
      narrowed.add(new OffsetRange(range.partition, from, range.firstUnread, end));
      keepsAllEnds &= end == range.end;
    }
    assignAndSeek(narrowed, OffsetRange::oldest);
    return keepsAllEnds;
  }

  /** Finds each partition's first record with at least this timestamp; none for null. */
  private Map<TopicPartition, OffsetAndTimestamp> findFirstRecordsFrom(@Nullable Instant time) {
    if (time == null) {
      return Map.of();
    }
    Map<TopicPartition, Long> times = new HashMap<>();
    selectedRanges.forEach(range -> times.put(range.partition, Math.max(0, time.toEpochMilli())));
    try {
      return consumer.offsetsForTimes(times, positionTimeout);
    } catch (KafkaException e) {
      throw KafkaErrorClassifier.toTransportException(
          FailurePhase.POLLED, "Seeking by time in topic " + unreadRanges.topic, e);
    }
  }

  /**
   * Bisects the time from which on the partitions together have this many records, since traffic
   * may be spread unevenly. No partition needs more than that number, whatever its timestamps are.
   */
  @Override
  public void skipToNewest(long count) {
    List<OffsetRange> ranges = selectedRanges;
    ToLongFunction<OffsetRange> start = range -> Math.max(range.oldest, range.end - count);
    long kept = countFrom(ranges, start);
    long early = 0;
    long late = LATEST_TIMESTAMP;
    while (late - early > 1 && kept - count > count / 100) {
      long middle = (early + late) / 2;
      Map<TopicPartition, OffsetAndTimestamp> firsts =
          findFirstRecordsFrom(Instant.ofEpochMilli(middle));
      ToLongFunction<OffsetRange> later =
          range -> {
            OffsetAndTimestamp first = firsts.get(range.partition);
            return first == null ? range.end : Math.max(first.offset(), range.end - count);
          };
      if (countFrom(ranges, later) >= count) {
        early = middle;
        start = later;
        kept = countFrom(ranges, later);
      } else {
        late = middle;
      }
    }
    assignAndSeek(ranges, start);
  }

  private static long countFrom(List<OffsetRange> ranges, ToLongFunction<OffsetRange> start) {
    return ranges.stream().mapToLong(one -> Math.max(0, one.end - start.applyAsLong(one))).sum();
  }

  @Override
  public long size() {
    return totalOffsetCount;
  }

  @Override
  public List<Delivery> next(Duration wait) {
    try {
      return isAtEnd() ? List.of() : toDeliveriesInRange(consumer.poll(wait));
    } catch (KafkaException e) {
      throw KafkaErrorClassifier.toTransportException(
          FailurePhase.POLLED, "Reading topic " + unreadRanges.topic, e);
    }
  }

  private List<Delivery> toDeliveriesInRange(ConsumerRecords<byte[], byte[]> records) {
    List<Delivery> deliveries = new ArrayList<>();
    for (TopicPartition partition : records.partitions()) {
      long end = endOffsets.getOrDefault(partition, 0L);
      for (ConsumerRecord<byte[], byte[]> record : records.records(partition)) {
        if (record.offset() < end) {
          deliveries.add(new KafkaDelivery(record, 0, 1));
        }
      }
    }
    // The last offsets may have no records: markers of transactions, or compacted ones.
    for (TopicPartition partition :
        records.isEmpty() ? Set.copyOf(endOffsets.keySet()) : records.partitions()) {
      if (consumer.position(partition, positionTimeout) >= endOffsets.getOrDefault(partition, 0L)) {
        endOffsets.remove(partition);
        consumer.pause(Set.of(partition));
      }
    }
    return deliveries;
  }

  @Override
  public boolean isAtEnd() {
    return endOffsets.isEmpty();
  }

  @Override
  public List<Loss> losses() {
    return unreadRanges.losses;
  }

  @Override
  public void close() {
    closeDespiteInterrupt(consumer);
  }

  static void closeDespiteInterrupt(Consumer<?, ?> consumer) {
    boolean interrupted = Thread.interrupted();
    try {
      consumer.close();
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
