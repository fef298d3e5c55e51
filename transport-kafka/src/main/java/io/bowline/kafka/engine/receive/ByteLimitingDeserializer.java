// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Deserializer;
import org.jspecify.annotations.Nullable;

/**
 * Limits the bytes of values that one poll of the client returns. The client limits only compressed
 * bytes and the number of records, so a poll could unpack hundreds of megabytes. Values beyond the
 * limit are left out, and their records must be fetched again. The client's interceptors must never
 * see such a record, so a client that has some gets no limit. Confined to the polling thread.
 */
final class ByteLimitingDeserializer implements Deserializer<byte[]> {
  /** Stands for a value that was left out. */
  private static final byte[] OMITTED_VALUE = new byte[0];

  /**
   * Up to this value size, a record's headers are not read early. That saves time, but keeps the
   * value in memory twice during the poll.
   */
  private static final int SMALL_VALUE_BYTES = 4_096;

  private long maxBytes;
  private long returnedBytes;

  /**
   * Sets the byte limit of a new poll. The value that reaches the limit is still returned, so that
   * every poll makes progress.
   */
  void reset(long limitBytes) {
    maxBytes = limitBytes;
    returnedBytes = 0;
  }

  /**
   * Applies the poll's byte limit to a value. The headers of a large record are read first, since
   * an unread header keeps the whole decompressed record in memory.
   */
  @Override
  public byte @Nullable [] deserialize(String topic, Headers headers, byte @Nullable [] value) {
    if (value != null && value.length > SMALL_VALUE_BYTES) {
      for (Header header : headers) {
        var _ = header.key();
        var _ = header.value();
      }
    }
    return deserialize(topic, value);
  }

  @Override
  public byte @Nullable [] deserialize(String topic, byte @Nullable [] value) {
    if (returnedBytes >= maxBytes) {
      return OMITTED_VALUE;
    }
    returnedBytes += value == null ? 0 : value.length;
    return value;
  }

  /** The records of a partition before the first one whose value was left out. */
  List<ConsumerRecord<byte[], byte[]>> recordsBeforeFirstOmitted(
      List<ConsumerRecord<byte[], byte[]>> polled) {
    if (returnedBytes < maxBytes) {
      return polled;
    }
    int count = 0;
    while (count < polled.size() && !isValueOmitted(polled.get(count))) {
      count++;
    }
    return polled.subList(0, count);
  }

  private static boolean isValueOmitted(ConsumerRecord<byte[], byte[]> record) {
    return record.serializedValueSize() > 0 && record.value().length == 0;
  }
}
