// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.message;

import io.bowline.message.RawMessage;
import io.bowline.transport.Delivery;
import java.util.Map;
import java.util.OptionalLong;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/** A delivered record. Key and headers are decoded by the first thread that reads them. */
public final class KafkaDelivery implements Delivery {
  private final ConsumerRecord<byte[], byte[]> record;

  /**
   * The partition is copied here, since the record has left the processor's cache by the time it is
   * settled.
   */
  private final int lane;

  private final long offset;
  private final long assignmentGeneration;
  private final int attempt;
  private volatile @Nullable Map<String, String> headers;

  /**
   * The decoded key. It needs no lock: a string is never seen half-written, and all threads decode
   * the same one.
   */
  private @Nullable String key;

  private int sizeBytes = -1;

  /** Whether the delivery was settled. Only the polling thread writes this. */
  private boolean settled;

  public KafkaDelivery(
      ConsumerRecord<byte[], byte[]> record, long assignmentGeneration, int attempt) {
    this.record = record;
    this.lane = record.partition();
    this.offset = record.offset();
    this.assignmentGeneration = assignmentGeneration;
    this.attempt = attempt;
  }

  @Override
  public String topic() {
    return record.topic();
  }

  @Override
  public int lane() {
    return lane;
  }

  @Override
  public @Nullable String key() {
    String known = key;
    if (known == null) {
      known = KafkaRecordConverter.decodeKey(record);
      key = known;
    }
    return known;
  }

  @Override
  public Map<String, String> headers() {
    Map<String, String> known = headers;
    if (known == null) {
      known = KafkaRecordConverter.decodeHeaders(record);
      headers = known;
    }
    return known;
  }

  @Override
  public byte[] body() {
    return KafkaRecordConverter.body(record);
  }

  @Override
  public int size() {
    return sizeBytes >= 0 ? sizeBytes : sizeOf(record);
  }

  /**
   * Stores the size that the caller has already computed. Called before the delivery is handed out.
   */
  public KafkaDelivery setCachedSize(int bytes) {
    sizeBytes = bytes;
    return this;
  }

  /**
   * The bytes of body, key and headers. Reading a header also makes the client copy it: until then,
   * it keeps the whole response of the broker in memory.
   */
  public static int sizeOf(ConsumerRecord<byte[], byte[]> record) {
    int size = lengthOrZero(record.key()) + lengthOrZero(record.value());
    for (Header header : record.headers()) {
      size += header.key().length() + lengthOrZero(header.value());
    }
    return size;
  }

  private static int lengthOrZero(byte @Nullable [] bytes) {
    return bytes == null ? 0 : bytes.length;
  }

  @Override
  public RawMessage raw() {
    return KafkaRecordConverter.toRawMessage(record);
  }

  @Override
  public int attempt() {
    return attempt;
  }

  /** The record's offset, as decimal text. */
  @Override
  public String position() {
    return Long.toString(record.offset());
  }

  /** {@code topic/partition/offset}, since a Kafka record has no id. */
  @Override
  public String nativeId() {
    return record.topic() + "/" + record.partition() + "/" + record.offset();
  }

  @Override
  public OptionalLong logTimestamp() {
    return OptionalLong.of(Math.max(0, record.timestamp()));
  }

  @Override
  public String toString() {
    return "KafkaDelivery[" + nativeId() + ", attempt=" + attempt + "]";
  }

  public long offset() {
    return offset;
  }

  /**
   * Identifies the assignment of the partition to this member during which the record was
   * delivered. Each new assignment gets a higher number.
   */
  public long assignmentGeneration() {
    return assignmentGeneration;
  }

  /**
   * Marks the delivery as settled.
   *
   * @return false if it was settled before
   */
  public boolean tryMarkSettled() {
    boolean first = !settled;
    settled = true;
    return first;
  }
}
