// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.message;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.RawMessage;
import io.bowline.message.engine.BinaryKeyCodec;
import io.bowline.transport.Outgoing;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.jspecify.annotations.Nullable;

/**
 * Converts messages to Kafka records and back: key and headers are UTF-8, the body is unchanged.
 */
public final class KafkaRecordConverter {
  private static final byte[] EMPTY_BODY = {};

  private KafkaRecordConverter() {}

  /** Sets the partition explicitly to the lane, so that no partitioner decides. */
  public static ProducerRecord<byte[], byte[]> toProducerRecord(Outgoing message) {
    if (message.raw().isPresent()) {
      return toRawRecord(message, message.raw().get());
    }
    String key = message.key();
    ProducerRecord<byte[], byte[]> record =
        new ProducerRecord<>(
            message.topic(),
            message.lane(),
            key == null ? null : key.getBytes(UTF_8),
            message.body());
    Headers headers = record.headers();
    message.eachHeader((name, value) -> headers.add(new RecordHeader(name, value)));
    return record;
  }

  /** Adds headers to an existing record, since its constructor would copy them again. */
  private static void addTextHeaders(Headers headers, Map<String, String> texts) {
    for (Map.Entry<String, String> header : texts.entrySet()) {
      headers.add(new RecordHeader(header.getKey(), header.getValue().getBytes(UTF_8)));
    }
  }

  private static ProducerRecord<byte[], byte[]> toRawRecord(Outgoing message, RawMessage raw) {
    ProducerRecord<byte[], byte[]> record =
        new ProducerRecord<>(
            message.topic(),
            message.lane(),
            raw.key().orElse(null),
            raw.hasBody() ? message.body() : null);
    for (RawMessage.Header header : raw.headers()) {
      byte[] value = header.value().map(KafkaRecordConverter::toHeaderBytes).orElse(null);
      record.headers().add(new RecordHeader(header.name(), value));
    }
    addTextHeaders(record.headers(), raw.rest(message.headers()));
    return record;
  }

  /**
   * Converts a raw header value to bytes. A value that was read from another kind of broker may not
   * be bytes, and is encoded as UTF-8 text.
   */
  private static byte[] toHeaderBytes(Object value) {
    return value instanceof byte[] ours ? ours : value.toString().getBytes(UTF_8);
  }

  static RawMessage toRawMessage(ConsumerRecord<byte[], byte[]> record) {
    List<RawMessage.Header> headers = new ArrayList<>();
    for (Header header : record.headers()) {
      headers.add(new RawMessage.Header(header.key(), Optional.ofNullable(header.value())));
    }
    return new RawMessage(
        Optional.ofNullable(record.key()), headers, record.value() != null, Map.of());
  }

  static @Nullable String decodeKey(ConsumerRecord<byte[], byte[]> record) {
    byte[] key = record.key();
    return key == null ? null : BinaryKeyCodec.toText(key);
  }

  /**
   * Returns a record's headers in their order, unmodifiable. A repeated name gets its last value.
   */
  public static Map<String, String> decodeHeaders(ConsumerRecord<byte[], byte[]> record) {
    Header[] all = record.headers().toArray();
    if (all.length == 1) { // most messages have only the stamp
      return Map.of(all[0].key(), decodeValue(all[0]));
    }
    Map<String, String> headers = new LinkedHashMap<>();
    for (Header header : all) {
      headers.put(header.key(), decodeValue(header));
    }
    return Collections.unmodifiableMap(headers);
  }

  private static String decodeValue(Header header) {
    byte[] value = header.value();
    return value == null ? "" : BinaryKeyCodec.toText(value);
  }

  /** The body; empty for a tombstone. */
  static byte[] body(ConsumerRecord<byte[], byte[]> record) {
    byte[] body = record.value();
    return body == null ? EMPTY_BODY : body;
  }
}
