// SPDX-License-Identifier: Apache-2.0
package io.bowline.message;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.engine.BinaryHeaderCodec;
import io.bowline.message.engine.HeaderNameSanitizer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A message as its broker stores it, with everything that text cannot represent: keys that are not
 * text; headers that are binary, null, repeated or of another type; a missing body; and properties
 * that only this broker has. Copies that Bowline makes, such as dead letters and replayed messages,
 * keep all of it. Do not change the arrays.
 *
 * @param key the bytes of the key; empty if there is none
 * @param headers all headers in their order, including repeated ones and Bowline's own
 * @param hasBody false if the broker stores no body, as for a tombstone on Kafka; an empty body is
 *     one
 * @param properties what the broker stores in addition to the headers, by the names in {@code
 *     docs/reference/brokers.md}: {@code tag} on RocketMQ, {@code content-type} on RabbitMQ. One
 *     named {@code tag}, or else {@code routing-key}, is the {@linkplain Received#tag tag} unless
 *     it is blank
 */
public record RawMessage(
    Optional<byte[]> key, List<Header> headers, boolean hasBody, Map<String, String> properties) {

  /**
   * The property that names the topics from which the broker itself routed the message, one on each
   * line. A stamp for one of them identifies it. For transports.
   */
  public static final String ROUTED_FROM = "routed-from";

  /**
   * The property with the name to which the message was sent, if that is another {@linkplain
   * io.bowline.transport.BrokerAdmin#spellings spelling} of the topic that it is read from. A stamp
   * for that name identifies it. For transports.
   */
  public static final String SENT_TO = "sent-to";

  private static final String TAG_PROPERTY = "tag";
  private static final String ROUTING_KEY_PROPERTY = "routing-key";
  private static final String EARLIER_TAGS_PROPERTY = "earlier-tags";

  /**
   * A header.
   *
   * @param value as the broker's client gives it: bytes on Kafka, text on RocketMQ, any AMQP type
   *     on RabbitMQ; empty if it is null
   */
  public record Header(String name, Optional<Object> value) {

    /**
     * The value as bytes, on any broker: text in UTF-8, a {@linkplain Message#binaryHeader binary
     * header} as it was sent. Empty if it is null.
     */
    public Optional<byte[]> bytes() {
      return value
          .map(given -> given instanceof byte[] bytes ? bytes : given.toString().getBytes(UTF_8))
          .map(BinaryHeaderCodec::unescape);
    }

    /** The header's name, never its value. */
    @Override
    public String toString() {
      return name;
    }
  }

  /** Copies the collections. */
  public RawMessage {
    headers = List.copyOf(headers);
    properties = Map.copyOf(properties);
  }

  /** A raw message with text headers and key. */
  public static RawMessage ofText(@Nullable String key, Map<String, String> headers) {
    return new RawMessage(
        Optional.ofNullable(key).map(text -> text.getBytes(UTF_8)),
        headers.entrySet().stream()
            .map(each -> new Header(each.getKey(), Optional.of(each.getValue())))
            .toList(),
        true,
        Map.of());
  }

  /** The tag that the broker stores in addition to the headers. */
  Optional<String> tag() {
    String tag = properties.getOrDefault(TAG_PROPERTY, properties.get(ROUTING_KEY_PROPERTY));
    return tag == null || tag.isBlank() ? Optional.empty() : Optional.of(tag);
  }

  /**
   * A copy without the headers that match, by their names in a {@link Message}. The tag counts as
   * such a header.
   */
  RawMessage withoutHeaders(Predicate<String> isRemovedName) {
    List<Header> fewer =
        headers.stream()
            .filter(header -> !isRemovedName.test(HeaderNameSanitizer.toSendableName(header.name)))
            .toList();
    boolean tagged =
        tag().isPresent()
            || properties.containsKey(TAG_PROPERTY)
            || properties.containsKey(EARLIER_TAGS_PROPERTY);
    if (!tagged || !isRemovedName.test(Message.TAG)) {
      return new RawMessage(key, fewer, hasBody, properties);
    }
    Map<String, String> untagged = new LinkedHashMap<>(properties);
    untagged.keySet().removeAll(List.of(TAG_PROPERTY, ROUTING_KEY_PROPERTY, EARLIER_TAGS_PROPERTY));
    return new RawMessage(key, fewer, hasBody, untagged);
  }

  RawMessage withKey(byte[] bytes) {
    return new RawMessage(Optional.of(bytes), headers, hasBody, properties);
  }

  RawMessage withHeader(String name, byte @Nullable [] value) {
    List<Header> more = new ArrayList<>(headers);
    more.add(new Header(name, Optional.ofNullable(value).map(byte[]::clone)));
    return new RawMessage(key, more, hasBody, properties);
  }

  RawMessage withHasBody(boolean present) {
    return new RawMessage(key, headers, present, properties);
  }

  /**
   * The headers that remain to be written as text, for a transport that writes {@link #headers}
   * unchanged.
   *
   * @param allHeaders the headers of a {@link Message} that has this raw message, and others
   */
  public Map<String, String> rest(Map<String, String> allHeaders) {
    Map<String, String> rest = new LinkedHashMap<>(allHeaders);
    headers.forEach(header -> rest.remove(HeaderNameSanitizer.toSendableName(header.name)));
    return rest;
  }

  /** Names headers and properties, never a value. */
  @Override
  public String toString() {
    return "RawMessage[headers=%s, hasBody=%s, properties=%s]"
        .formatted(headers, hasBody, properties.keySet());
  }
}
