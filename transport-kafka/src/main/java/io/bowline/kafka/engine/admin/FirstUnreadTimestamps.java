// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.admin;

import io.bowline.kafka.engine.admin.KafkaBacklogCursor.OffsetRange;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The timestamps at which backlogs begin. One consumer reads them for any number of topics and
 * groups, since opening one takes several round trips. Confined to one thread.
 */
final class FirstUnreadTimestamps {
  private static final Logger log = LoggerFactory.getLogger(FirstUnreadTimestamps.class);
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

  /** Several groups may be behind in one partition, whose ranges are then read in turn. */
  private final Map<TopicPartition, Queue<OffsetRange>> pendingRanges = new HashMap<>();

  private final Map<OffsetRange, OptionalLong> timestamps = new HashMap<>();

  private FirstUnreadTimestamps() {}

  /**
   * Reads the first records of each range. Ranges stay unread after a failure, since a user who may
   * count a backlog may lack the permission to read it.
   */
  static FirstUnreadTimestamps read(
      Supplier<Consumer<byte[], byte[]>> consumerFactory,
      Collection<OffsetRange> ranges,
      Duration timeout) {
    FirstUnreadTimestamps result = new FirstUnreadTimestamps();
    ranges.stream().filter(OffsetRange::hasUnread).distinct().forEach(result::addPending);
    try {
      Consumer<byte[], byte[]> consumer = consumerFactory.get();
      try {
        result.readPending(consumer, timeout);
      } finally {
        KafkaBacklogCursor.closeDespiteInterrupt(consumer);
      }
    } catch (KafkaException | TransportException unreadable) {
      log.debug("The age of a backlog cannot be read", unreadable);
    }
    return result;
  }

  private void addPending(OffsetRange range) {
    pendingRanges.computeIfAbsent(range.partition(), _ -> new ArrayDeque<>()).add(range);
  }

  private void readPending(Consumer<byte[], byte[]> consumer, Duration timeout) {
    long end = System.nanoTime() + timeout.toNanos();
    consumer.assign(Set.copyOf(pendingRanges.keySet()));
    pendingRanges.forEach(
        (partition, all) -> consumer.seek(partition, all.element().firstUnread()));
    while (!pendingRanges.isEmpty() && end - System.nanoTime() > 0) {
      ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL_TIMEOUT);
      for (Queue<OffsetRange> ofPartition : List.copyOf(pendingRanges.values())) {
        OffsetRange range = ofPartition.element();
        List<ConsumerRecord<byte[], byte[]>> first = records.records(range.partition());
        // A range may have no records: markers of transactions, or compacted ones.
        if (!first.isEmpty() || consumer.position(range.partition(), timeout) >= range.end()) {
          timestamps.put(ofPartition.remove(), lowestTimestamp(first, range.end()));
          if (ofPartition.isEmpty()) {
            pendingRanges.remove(range.partition());
            consumer.pause(Set.of(range.partition()));
          } else {
            consumer.seek(range.partition(), ofPartition.element().firstUnread());
          }
        }
      }
    }
  }

  private static OptionalLong lowestTimestamp(
      List<ConsumerRecord<byte[], byte[]>> records, long endOffset) {
    return records.stream()
        .filter(record -> record.offset() < endOffset && record.timestamp() > 0)
        .mapToLong(ConsumerRecord::timestamp)
        .min();
  }

  /** Whether the beginning of each of these ranges is known. */
  boolean covers(List<OffsetRange> ranges) {
    return ranges.stream().filter(OffsetRange::hasUnread).allMatch(timestamps::containsKey);
  }

  /** The age of the oldest first record; empty if none has a timestamp, or one was not read. */
  Optional<Duration> ageOf(List<OffsetRange> ranges) {
    return covers(ranges)
        ? ranges.stream()
            .flatMapToLong(range -> timestamps.getOrDefault(range, OptionalLong.empty()).stream())
            .boxed()
            .min(Long::compare)
            .map(first -> Duration.ofMillis(Math.max(0, System.currentTimeMillis() - first)))
        : Optional.empty();
  }
}
