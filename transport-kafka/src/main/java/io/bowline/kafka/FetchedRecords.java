// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Records that the client has fetched but that were not handed out. If their lane moves, another
 * member gets them. There are at most {@code max.poll.records} more than were wanted. Confined to
 * the polling thread.
 */
final class FetchedRecords {
  private final Deque<ConsumerRecord<byte[], byte[]>> records = new ArrayDeque<>();

  /** The client's position in each lane, for gaps at the end of what it fetched. */
  private final Map<Integer, OffsetAndMetadata> next = new HashMap<>();

  void add(ConsumerRecords<byte[], byte[]> fetched) {
    fetched.forEach(records::add);
  }

  /** Sets the client's position in a lane, after all added records. */
  void continuesAt(int lane, OffsetAndMetadata position) {
    next.put(lane, position);
  }

  int size() {
    return records.size();
  }

  @Nullable ConsumerRecord<byte[], byte[]> take() {
    return records.poll();
  }

  /** The client's positions in the lanes it has fetched since, once all records are handed out. */
  Map<Integer, OffsetAndMetadata> takeEnds() {
    if (!records.isEmpty() || next.isEmpty()) {
      return Map.of();
    }
    Map<Integer, OffsetAndMetadata> ends = Map.copyOf(next);
    next.clear();
    return ends;
  }

  /** Drops the records of these lanes. */
  void drop(Set<Integer> lanes) {
    records.removeIf(record -> lanes.contains(record.partition()));
    next.keySet().removeAll(lanes);
  }
}
