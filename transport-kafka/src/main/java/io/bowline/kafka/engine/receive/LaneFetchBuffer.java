// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.kafka.engine.connect.ReadAheadLimits;
import io.bowline.kafka.engine.message.KafkaDelivery;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;

/** The fetched records of one lane, and the position after them. Confined to the polling thread. */
final class LaneFetchBuffer {
  /** The estimated heap that the objects of a record take besides its data. */
  static final int RECORD_OVERHEAD_BYTES = 250;

  private record SizedRecord(ConsumerRecord<byte[], byte[]> record, long bytes) {}

  final DrainRateMeter drainRate = new DrainRateMeter();
  private final int lane;
  private final Deque<SizedRecord> records = new ArrayDeque<>();
  private long bufferedBytes;
  private OffsetAndMetadata nextFetchPosition;
  private boolean full;

  LaneFetchBuffer(int lane, OffsetAndMetadata nextFetchPosition) {
    this.lane = lane;
    this.nextFetchPosition = nextFetchPosition;
  }

  int lane() {
    return lane;
  }

  /** The next offset to fetch, with the leader epoch of the record before it. */
  OffsetAndMetadata nextFetchPosition() {
    return nextFetchPosition;
  }

  void setNextFetchPosition(OffsetAndMetadata next) {
    nextFetchPosition = next;
  }

  /** Adds the records of one poll; the lane continues after them. */
  void add(List<ConsumerRecord<byte[], byte[]>> fetched) {
    for (ConsumerRecord<byte[], byte[]> record : fetched) {
      long size = RECORD_OVERHEAD_BYTES + (long) KafkaDelivery.sizeOf(record);
      records.add(new SizedRecord(record, size));
      bufferedBytes += size;
    }
    positionAfterLastRecord();
  }

  ConsumerRecord<byte[], byte[]> peekFirst() {
    return records.element().record;
  }

  ConsumerRecord<byte[], byte[]> takeFirst() {
    SizedRecord first = records.remove();
    bufferedBytes -= first.bytes;
    return first.record;
  }

  /** The {@link KafkaDelivery#size()} of the record that is taken next. */
  int sizeOfFirst() {
    return (int) (records.element().bytes - RECORD_OVERHEAD_BYTES);
  }

  int recordCount() {
    return records.size();
  }

  boolean isEmpty() {
    return records.isEmpty();
  }

  long bufferedBytes() {
    return bufferedBytes;
  }

  /**
   * Whether the lane's buffered records will be delivered, at the present rate, within the default
   * time for which a broker holds back an empty fetch.
   */
  boolean isDrainingQuickly(long now) {
    return drainRate.canDrainWithin(bufferedBytes, ReadAheadLimits.FETCH_WAIT.toNanos(), now);
  }

  /**
   * Whether the lane has reached its share of memory, and has not fallen to three quarters of it
   * since.
   */
  boolean isFull(long laneLimitBytes) {
    full =
        bufferedBytes >= laneLimitBytes
            || (full && bufferedBytes > laneLimitBytes - laneLimitBytes / 4);
    return full;
  }

  /**
   * Drops the newest records that exceed these bytes, but never the oldest, and moves the position
   * back to them.
   *
   * @return whether any was dropped
   */
  boolean trimTo(long maxBytes) {
    long before = bufferedBytes;
    while (bufferedBytes > maxBytes && records.size() > 1) {
      bufferedBytes -= records.removeLast().bytes;
    }
    if (bufferedBytes == before) {
      return false;
    }
    full = true;
    positionAfterLastRecord();
    return true;
  }

  private void positionAfterLastRecord() {
    ConsumerRecord<byte[], byte[]> last = records.getLast().record;
    Optional<Integer> leaderEpoch = last.leaderEpoch();
    nextFetchPosition = new OffsetAndMetadata(last.offset() + 1, leaderEpoch, "");
  }
}
