// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.Message;
import io.bowline.message.RawMessage;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;

/**
 * Passes a message's headers to a Kafka serializer, and copies the serializer's changes back. An
 * instance serves one call.
 */
final class SerializerHeaders {
  private final Message message;
  private final Headers mutableHeaders;
  private final Headers originalHeaders;

  SerializerHeaders(Message message) {
    this.message = message;
    this.mutableHeaders = toKafkaHeaders(message.raw().map(RawMessage::headers).orElse(List.of()));
    Map<String, String> texts =
        message.raw().map(raw -> raw.rest(message.headers())).orElse(message.headers());
    texts.forEach((name, value) -> mutableHeaders.add(name, value.getBytes(UTF_8)));
    this.originalHeaders = new RecordHeaders(mutableHeaders.toArray());
  }

  static Headers toKafkaHeaders(List<RawMessage.Header> headers) {
    Headers all = new RecordHeaders();
    headers.forEach(header -> all.add(header.name(), header.bytes().orElse(null)));
    return all;
  }

  Headers mutableHeaders() {
    return mutableHeaders;
  }

  /** The message with the values that the serializer has left under each name. */
  Message toUpdatedMessage() {
    Map<String, List<Header>> before = groupByName(originalHeaders);
    Map<String, List<Header>> after = groupByName(mutableHeaders);
    Set<String> changed = new HashSet<>(before.keySet());
    changed.addAll(after.keySet());
    changed.removeIf(name -> Objects.equals(before.get(name), after.get(name)));
    Message written = changed.isEmpty() ? message : message.withoutHeaders(changed::contains);
    for (Header header : mutableHeaders) {
      if (changed.contains(header.key())) {
        written = written.appendHeader(header.key(), header.value());
      }
    }
    return written;
  }

  private static Map<String, List<Header>> groupByName(Headers headers) {
    return Arrays.stream(headers.toArray()).collect(Collectors.groupingBy(Header::key));
  }
}
