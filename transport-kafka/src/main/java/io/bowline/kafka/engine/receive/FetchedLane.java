// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.kafka.engine.connect.ReadAhead;
import io.bowline.kafka.engine.message.KafkaDelivery;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;

/** The fetched records of one lane, and the position after them. Confined to the polling thread. */
final class FetchedLane {
  /** The estimated heap that the objects of a record take besides its data. */
  static final int OVERHEAD_BYTES = 250;

  private record Sized(ConsumerRecord<byte[], byte[]> record, long bytes) {}

  final DrainRate drainRate = new DrainRate();
  private final int lane;
  private final Deque<Sized> records = new ArrayDeque<>();
  private long bytes;
  private OffsetAndMetadata position;
  private boolean full;

  FetchedLane(int lane, OffsetAndMetadata position) {
    this.lane = lane;
    this.position = position;
  }

  int lane() {
    return lane;
  }

  /** The next offset to fetch, with the leader epoch of the record before it. */
  OffsetAndMetadata position() {
    return position;
  }

  void setPosition(OffsetAndMetadata next) {
    position = next;
  }

  /** Adds the records of one poll; the lane continues after them. */
  void add(List<ConsumerRecord<byte[], byte[]>> fetched) {
    for (ConsumerRecord<byte[], byte[]> record : fetched) {
      long size = OVERHEAD_BYTES + (long) KafkaDelivery.sizeOf(record);
      records.add(new Sized(record, size));
      bytes += size;
    }
    continueAfterLast();
  }

  ConsumerRecord<byte[], byte[]> peekFirst() {
    return records.element().record;
  }

  ConsumerRecord<byte[], byte[]> takeFirst() {
    Sized first = records.remove();
    bytes -= first.bytes;
    return first.record;
  }

  /** The {@link KafkaDelivery#size()} of the record that is taken next. */
  int sizeOfFirst() {
    return (int) (records.element().bytes - OVERHEAD_BYTES);
  }

  int size() {
    return records.size();
  }

  boolean isEmpty() {
    return records.isEmpty();
  }

  long bytes() {
    return bytes;
  }

  /**
   * Whether the lane's records would be handed out before the broker answers a fetch of idle lanes.
   */
  boolean isDrainingQuickly(long now) {
    return drainRate.canDrainWithin(bytes, ReadAhead.FETCH_WAIT.toNanos(), now);
  }

  /**
   * Whether the lane has reached its share of memory, and has not fallen to three quarters of it
   * since.
   */
  boolean isFull(long shareBytes) {
    full = bytes >= shareBytes || (full && bytes > shareBytes - shareBytes / 4);
    return full;
  }

  /**
   * Drops the newest records that exceed these bytes, but never the oldest, and moves the position
   * back to them.
   *
   * @return whether any was dropped
   */
  boolean trimTo(long maxBytes) {
    long before = bytes;
    while (bytes > maxBytes && records.size() > 1) {
      bytes -= records.removeLast().bytes;
    }
    if (bytes == before) {
      return false;
    }
    full = true;
    continueAfterLast();
    return true;
  }

  private void continueAfterLast() {
    ConsumerRecord<byte[], byte[]> last = records.getLast().record;
    Optional<Integer> leaderEpoch = last.leaderEpoch();
    position = new OffsetAndMetadata(last.offset() + 1, leaderEpoch, "");
  }
}
