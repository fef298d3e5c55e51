// SPDX-License-Identifier: Apache-2.0
package io.bowline.message;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.engine.CheckReturnValue;
import io.bowline.engine.Internal;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.Names;
import io.bowline.message.engine.AppendOrigin;
import io.bowline.message.engine.BinaryHeaderCodec;
import io.bowline.message.engine.BinaryKeyCodec;
import io.bowline.message.engine.DeclaredEvent;
import io.bowline.message.engine.FormerIdSuffix;
import io.bowline.message.engine.HeaderNameSanitizer;
import io.bowline.message.engine.KeylessEventCheck;
import io.bowline.message.engine.ResentCopies;
import io.bowline.message.engine.StampCodec;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A message to be sent: a topic, an optional key, headers and a body.
 *
 * <p>Immutable and thread-safe; each method that changes something returns a new message. Header
 * values and keys may be any Unicode text, empty included. Arrays are copied when they are set, so
 * a sender may reuse its buffers.
 */
public final class Message {
  /** The longest header name, in characters. */
  public static final int MAX_HEADER_NAME = 120;

  /** The header with the {@linkplain #type type} of a message: {@value}. */
  public static final String TYPE = "bowline-type";

  /** The header with the {@linkplain #tag(String) tag} of a message: {@value}. */
  public static final String TAG = "bowline-tag";

  private static final KeylessEventCheck KEYLESS_EVENTS = new KeylessEventCheck();

  private static final Set<String> UNCOPIED_HEADERS =
      Set.of(
          DeadLetterHeaders.REPLAY_FOR,
          DeadLetterHeaders.REPLAY_NOT_FOR,
          ResentCopies.ORIGINAL,
          FormerIdSuffix.HEADER);
  private static final byte[] NO_BODY = {};

  private final TopicIdAndKey topicIdAndKey;
  private final Map<String, String> headers;
  private final byte[] body;

  /**
   * The parts of the message that text cannot represent; for a copy, the unchanged parts of the
   * original.
   */
  private final @Nullable RawMessage raw;

  private record TopicIdAndKey(
      String topic, @Nullable String id, @Nullable String key, @Nullable AppendOrigin origin) {
    TopicIdAndKey(String topic, @Nullable String id, @Nullable String key) {
      this(topic, id, key, null);
    }
  }

  private Message(
      TopicIdAndKey topicIdAndKey,
      Map<String, String> headers,
      byte[] body,
      @Nullable RawMessage raw) {
    this.topicIdAndKey = topicIdAndKey;
    this.headers = headers;
    this.body = body;
    this.raw = raw;
  }

  /**
   * Starts a message to a topic, without key and headers and with an empty body.
   *
   * @throws IllegalArgumentException if the topic is blank
   */
  public static Message to(String topic) {
    TopicIdAndKey address = new TopicIdAndKey(Names.required("topic", topic), null, null);
    return new Message(address, Map.of(), NO_BODY, null);
  }

  /**
   * Creates a copy of a received message for another topic, or to send it again: with its id, key,
   * tag, headers, body and everything else that {@link Received#raw} has, but without Bowline's own
   * header, which the new sender writes, and without those that restrict a replay to certain
   * groups. Names of headers that Bowline does not allow are percent-encoded here, and sent
   * unchanged. An outbox stores only the text, a binary key, header values that are binary, null or
   * repeated, and that there is no body.
   *
   * <p>Copies with one id are one message for an inbox, whatever their bodies. To make several
   * messages from one, give each its own {@link #id(String) id}.
   *
   * @throws IllegalArgumentException if the topic is blank
   */
  public static Message copyOf(Received received, String topic) {
    TopicIdAndKey address =
        new TopicIdAndKey(
            Names.required("topic", topic), received.id(), received.key().orElse(null));
    Map<String, String> headers = HeaderNameSanitizer.withSendableNames(received.headers());
    RawMessage raw = received.raw().withoutHeaders(StampCodec.HEADER::equals);
    if (address.key != null && headers.containsKey(BinaryKeyCodec.KEY_FORMAT_HEADER)) {
      raw = raw.withKey(received.binaryKey().orElseThrow()); // the bytes choose the lane
    }
    // An outbox stores the tag only as a header.
    raw.tag().ifPresent(tag -> headers.put(TAG, tag));
    Message copy = new Message(address, headers, received.bodyForCopy(), raw);
    return UNCOPIED_HEADERS.stream().anyMatch(received.headers()::containsKey)
        ? copy.withoutHeaders(UNCOPIED_HEADERS::contains)
        : copy;
  }

  /** Sets the key. Messages of one key stay in the order in which they were sent. */
  @CheckReturnValue
  public Message key(String key) {
    TopicIdAndKey keyed =
        new TopicIdAndKey(
            topicIdAndKey.topic,
            topicIdAndKey.id,
            Objects.requireNonNull(
                key, "The key is null: leave out key() for a message without one"),
            topicIdAndKey.origin);
    Message text =
        new Message(keyed, headers, body, raw == null ? null : raw.withKey(key.getBytes(UTF_8)));
    return headers.containsKey(BinaryKeyCodec.KEY_FORMAT_HEADER)
        ? text.withoutHeaders(BinaryKeyCodec.KEY_FORMAT_HEADER::equals)
        : text;
  }

  /**
   * Sets a key of any bytes, such as those of a Kafka serializer; the array is copied. The bytes
   * choose the lane, so on Kafka the message goes to the same partition as with Kafka's own client.
   * {@link Received#binaryKey} reads them on every broker. Bytes that are not UTF-8 are {@code 0x}
   * and hexadecimal digits in {@link #key()}, and add the header {@code bowline-key-format}.
   */
  @CheckReturnValue
  public Message binaryKey(byte[] key) {
    Objects.requireNonNull(key, "The key is null: leave out binaryKey() for a message without one");
    Message shown = key(BinaryKeyCodec.toText(key));
    if (BinaryHeaderCodec.isText(key)) {
      return shown;
    }
    Message marked = shown.header(BinaryKeyCodec.KEY_FORMAT_HEADER, BinaryKeyCodec.HEX_FORMAT);
    return new Message(
        marked.topicIdAndKey, marked.headers, body, marked.existingOrNewRaw().withKey(key.clone()));
  }

  /**
   * Sets the message id; by default the producer generates one. Use it to send the same business
   * message again under the same id. An inbox skips any other message of the topic with this id, so
   * it should name the sender, the tenant and the event, as in {@code shop/north/order-17-placed}.
   *
   * @throws IllegalArgumentException if the id is blank
   */
  @CheckReturnValue
  public Message id(String id) {
    TopicIdAndKey named =
        new TopicIdAndKey(topicIdAndKey.topic, Names.required("message id", id), topicIdAndKey.key);
    return new Message(named, headers, body, raw);
  }

  /**
   * Adds a header, or replaces the one of that name.
   *
   * @throws IllegalArgumentException if the name is not 1 to 120 printable ASCII characters without
   *     spaces, or is the one that Bowline writes itself ({@value StampCodec#HEADER})
   */
  @CheckReturnValue
  public Message header(String name, String value) {
    return headers(
        Collections.singletonMap(
            name, Objects.requireNonNull(value, () -> "value of header " + name)));
  }

  /**
   * Adds a header whose value is any bytes, or replaces the one of that name; see {@link #header}.
   * {@link Received#binaryHeader} reads it on every broker. A value that is not UTF-8 is {@code
   * bowline-bytes:} and hexadecimal digits in {@link #headers}, and on brokers that carry only
   * text.
   */
  @CheckReturnValue
  public Message binaryHeader(String name, byte[] value) {
    if (BinaryHeaderCodec.isText(value)) {
      return header(name, new String(value, UTF_8));
    }
    Message shown = header(name, BinaryHeaderCodec.escape(value));
    return new Message(
        topicIdAndKey, shown.headers, body, shown.existingOrNewRaw().withHeader(name, value));
  }

  /**
   * Adds a {@linkplain #binaryHeader header} and keeps the earlier ones of that name, as Kafka's
   * clients do. Kafka carries all values of a name in their order. Other brokers carry the last
   * one, which is also the one in {@link #headers}.
   *
   * @param value null for a header without a value, which is empty where only text is carried
   */
  @CheckReturnValue
  public Message appendHeader(String name, byte @Nullable [] value) {
    if (value != null && !headers.containsKey(name)) {
      return binaryHeader(name, value);
    }
    Message shown = binaryHeader(name, value == null ? new byte[0] : value);
    RawMessage earlier = existingOrNewRaw();
    String text = earlier.rest(headers).get(name);
    if (text != null) {
      earlier = earlier.withHeader(name, text.getBytes(UTF_8));
    }
    return new Message(topicIdAndKey, shown.headers, body, earlier.withHeader(name, value));
  }

  private RawMessage existingOrNewRaw() {
    return raw == null ? RawMessage.ofText(topicIdAndKey.key, Map.of()) : raw;
  }

  /**
   * Names the type of the message, so that a consumer can choose a handler by {@link
   * Received#type}. Sets the header {@value #TYPE}.
   *
   * @throws IllegalArgumentException if the name is blank
   */
  @CheckReturnValue
  public Message type(String name) {
    return header(TYPE, Names.required("type", name));
  }

  /**
   * Sets the tag, by which groups filter: the routing key on an existing exchange of RabbitMQ, the
   * tag on RocketMQ, and everywhere the header {@value #TAG}. Use words separated by dots, such as
   * {@code order.created}. A send is rejected if the broker cannot carry the tag, or if it routes
   * by the tag and no queue takes the message.
   *
   * @throws IllegalArgumentException if the tag is blank
   */
  @CheckReturnValue
  public Message tag(String tag) {
    return header(TAG, Names.required("tag", tag));
  }

  /** Adds all of these headers; see {@link #header}. */
  @CheckReturnValue
  public Message headers(Map<String, String> added) {
    Map<String, String> more = new LinkedHashMap<>(headers);
    added.forEach(
        (name, value) -> more.put(requireValidHeaderName(name), Objects.requireNonNull(value)));
    return new Message(
        topicIdAndKey,
        Collections.unmodifiableMap(more),
        body,
        raw == null ? null : raw.withoutHeaders(added::containsKey));
  }

  private static String requireValidHeaderName(String name) {
    Names.required("header name", name);
    if (name.length() > MAX_HEADER_NAME) {
      throw new IllegalArgumentException(
          "Header name of "
              + name.length()
              + " characters: the longest that every broker carries"
              + " is "
              + MAX_HEADER_NAME);
    }
    if (!name.chars().allMatch(c -> c > ' ' && c < 127)) {
      throw new IllegalArgumentException(
          "Header name '"
              + LogSafeText.formatName(name)
              + "': only printable ASCII without spaces is carried by every"
              + " broker");
    }
    if (name.equals(StampCodec.HEADER) || name.equals(Watermark.HEADER)) {
      throw new IllegalArgumentException(
          "Header '" + name + "' is written by Bowline itself; choose another name");
    }
    return name;
  }

  /** Leaves out the headers whose names match. */
  @CheckReturnValue
  public Message withoutHeaders(Predicate<String> isRemovedName) {
    Map<String, String> fewer = new LinkedHashMap<>(headers);
    fewer.keySet().removeIf(isRemovedName);
    return new Message(
        topicIdAndKey, fewer, body, raw == null ? null : raw.withoutHeaders(isRemovedName));
  }

  /** Sets the body to a copy of the array. */
  @CheckReturnValue
  public Message body(byte[] body) {
    return new Message(
        topicIdAndKey,
        headers,
        Objects.requireNonNull(body, "The body is null: use new byte[0] for a message without one")
            .clone(),
        raw == null ? null : raw.withHasBody(true));
  }

  /** Removes the body: a tombstone on Kafka, an empty body on brokers that have no tombstones. */
  @CheckReturnValue
  public Message withoutBody() {
    return new Message(topicIdAndKey, headers, NO_BODY, existingOrNewRaw().withHasBody(false));
  }

  /** Sets the body to this text in UTF-8. */
  @CheckReturnValue
  public Message text(String text) {
    Objects.requireNonNull(text, "The text is null: use \"\" for a message without one");
    return body(text.getBytes(UTF_8));
  }

  /**
   * Sets the body to this value, {@linkplain Codec#write written} by the codec, and the codec's
   * headers: usually {@value Codec#CONTENT_TYPE}. A value with {@link BowlineEvent} also sets the
   * {@linkplain #type type}, which a later call may replace, and its {@linkplain BowlineEvent#tag
   * tag} unless the caller has set one.
   *
   * <p>It does not set the {@linkplain BowlineEvent#key key} that the event declares, and a message
   * without a key has no order. Call {@link #key(String)} as well, or use {@link #of}, which sets
   * topic, key and type.
   *
   * @throws IllegalArgumentException if the codec cannot write the value
   */
  @CheckReturnValue
  public <T> Message body(T value, Codec<T> codec) {
    Message written = codec.write(value, this);
    return Optional.ofNullable(value) // a codec may write null, as a tombstone
        .flatMap(DeclaredEvent::ofValue)
        .map(written::withTypeAndTagOf)
        .orElse(written);
  }

  private Message withTypeAndTagOf(DeclaredEvent declared) {
    // The tag that a copy has from its original describes another event.
    boolean isInherited =
        raw != null && (raw.tag().isPresent() || !raw.rest(headers).containsKey(TAG));
    Message typed = type(declared.typeName());
    return tag().isPresent() && !isInherited ? typed : declared.tag().map(typed::tag).orElse(typed);
  }

  /**
   * A message for an event, with the topic, key, type and tag that its {@link BowlineEvent}
   * declares.
   *
   * @throws IllegalArgumentException if its class has no such declaration or a wrong one, its key
   *     is null, its topic has a placeholder, or the codec cannot write it
   */
  public static <T> Message of(T event, Codec<T> codec) {
    Objects.requireNonNull(event, "The event is null");
    DeclaredEvent declared = DeclaredEvent.require(event);
    KEYLESS_EVENTS.checkEvent(declared, declared.topic());
    return declared.newKeyedMessage(declared.topic(), event).body(event, codec);
  }

  /**
   * A copy whose stamp names this append, or none. A new {@linkplain #id(String) id} ends that.
   *
   * @hidden for Bowline's outboxes and copies
   */
  @Internal
  @CheckReturnValue
  @SuppressWarnings("exports")
  public Message withAppendOrigin(@Nullable AppendOrigin origin) {
    return new Message(
        new TopicIdAndKey(topicIdAndKey.topic, topicIdAndKey.id, topicIdAndKey.key, origin),
        headers,
        body,
        raw);
  }

  /**
   * The append that its stamp will name; null for none.
   *
   * @hidden for Bowline's producer
   */
  @Internal
  @SuppressWarnings("exports")
  public @Nullable AppendOrigin appendOrigin() {
    return topicIdAndKey.origin;
  }

  /** The topic. */
  public String topic() {
    return topicIdAndKey.topic;
  }

  /** The id, if the caller set one. */
  public Optional<String> id() {
    return Optional.ofNullable(topicIdAndKey.id);
  }

  /** The key, if there is one. */
  public Optional<String> key() {
    return Optional.ofNullable(topicIdAndKey.key);
  }

  /** The tag, if there is one. */
  public Optional<String> tag() {
    return Optional.ofNullable(headers.get(TAG)).filter(tag -> !tag.isBlank());
  }

  /** The headers in the order of their adding; unmodifiable. */
  public Map<String, String> headers() {
    return headers;
  }

  /** The body itself, not a copy, so do not change it. */
  public byte[] body() {
    return body;
  }

  /**
   * For {@linkplain #copyOf copies}: what is sent exactly as in the original, in addition to the
   * headers set since. Other messages have it only for a binary key, for binary, null or repeated
   * headers, or a missing body.
   */
  public Optional<RawMessage> raw() {
    return Optional.ofNullable(raw);
  }

  /** The topic, key and sizes, never the body or the value of a header. */
  @Override
  public String toString() {
    return "Message[topic="
        + LogSafeText.formatName(topicIdAndKey.topic)
        + ", key="
        + LogSafeText.formatName(topicIdAndKey.key)
        + ", headers="
        + LogSafeText.formatText(headers.keySet())
        + ", body="
        + body.length
        + " bytes]";
  }
}
