// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.engine.LogSafeText;
import io.bowline.message.Message;
import io.bowline.message.RawMessage;
import io.bowline.transport.engine.EncodedHeaders;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A message as a transport must write it: complete, numbered and with its lane.
 *
 * @param messageId the id, also inside Bowline's header; the same at every attempt
 * @param topic the topic
 * @param lane the lane, from 0 to {@code lanes(topic) - 1}
 * @param key the key, or null
 * @param headers all headers in order, including Bowline's own; names are printable ASCII, values
 *     any Unicode text
 * @param body the body, never changed by a transport; may be empty
 * @param raw for copies: the key and headers to be written exactly as the transport once read them,
 *     instead of their text; the remaining headers are in {@link RawMessage#rest}. A transport
 *     whose deliveries are only text may ignore it
 */
public record Outgoing(
    String messageId,
    String topic,
    int lane,
    @Nullable String key,
    Map<String, String> headers,
    byte[] body,
    Optional<RawMessage> raw) {

  /** A message that is not a copy. */
  public Outgoing(
      String messageId,
      String topic,
      int lane,
      @Nullable String key,
      Map<String, String> headers,
      byte[] body) {
    this(messageId, topic, lane, key, headers, body, Optional.empty());
  }

  /**
   * Passes each header and its value in UTF-8, in order. For transports that write bytes this costs
   * less than {@link #headers}. The arrays must not be changed.
   */
  public void eachHeader(BiConsumer<String, byte[]> header) {
    if (headers instanceof EncodedHeaders encoded) {
      encoded.each(header);
    } else {
      headers.forEach((name, value) -> header.accept(name, value.getBytes(UTF_8)));
    }
  }

  /**
   * The {@linkplain Message#tag(String) tag}, or null. It is among the headers; a transport whose
   * broker routes or filters by an attribute also writes it there.
   */
  public @Nullable String tag() {
    String tag = headers.get(Message.TAG);
    return tag == null || tag.isBlank() ? null : tag;
  }

  /** Whether this is a copy whose original had the header of the tag too. */
  public boolean copiesTagHeader() {
    return raw.stream()
        .flatMap(original -> original.headers().stream())
        .anyMatch(header -> header.name().equals(Message.TAG));
  }

  /** The destination and sizes, never the body or the value of a header. */
  @Override
  public String toString() {
    return "Outgoing[id="
        + LogSafeText.formatName(messageId)
        + ", topic="
        + LogSafeText.formatName(topic)
        + ", lane="
        + lane
        + ", key="
        + LogSafeText.formatName(key)
        + ", headers="
        + LogSafeText.formatText(headers.keySet())
        + ", body="
        + body.length
        + " bytes]";
  }
}
