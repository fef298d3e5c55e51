// SPDX-License-Identifier: Apache-2.0
package io.bowline.message;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.engine.CheckReturnValue;
import io.bowline.engine.Internal;
import io.bowline.engine.LogSafeText;
import io.bowline.message.engine.BinaryKeyCodec;
import io.bowline.message.engine.DerivedMessageId;
import io.bowline.message.engine.Digest;
import io.bowline.message.engine.EarlierLetterHeaders;
import io.bowline.message.engine.FormerIdSuffix;
import io.bowline.message.engine.StampCodec;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A received message: its content, its position and the number of this attempt. Thread-safe. A
 * handler may change the array of {@link #body()}, which no retry or dead letter then shows.
 */
public final class Received {
  private static final List<String> TYPE_HEADERS =
      List.of(
          Message.TYPE, "__TypeId__", "ce_type", "ce-type", "cloudEvents_type", "cloudEvents:type");

  private final Source brokerDetails;
  private final @Nullable String key;
  private final Map<String, String> headers;
  private final byte[] body;
  private final Optional<Stamp> stamp;
  private final @Nullable String stampText;
  private final int attempt;

  /** Whether a handler has this message, and so gets a copy of the body. */
  private final boolean lendsBody;

  /** The handler's copy, once it has asked for one. */
  private volatile byte @Nullable [] lentBody;

  /**
   * The origin is created on its first use, since few handlers need it; a race creates an equal
   * one.
   */
  private @Nullable Origin origin;

  /** The id is computed on its first use; a race computes an equal one. */
  private @Nullable String id;

  private @Nullable DigestMatch digestMatch;

  /** The body as it arrived, from which ids are derived. */
  private final byte[] receivedBody;

  /** How the digest in the stamp fits the message. */
  private enum DigestMatch {
    UNSTAMPED,
    AS_SENT,
    /** It is for another spelling of the topic. */
    RESPELLED,
    MIRRORED,
    NONE
  }

  /**
   * The position of a message.
   *
   * @param topic its topic
   * @param lane its lane
   * @param position the broker's name for the position
   * @param nativeId the id of a message that Bowline did not send; on Kafka it is {@code
   *     topic/partition/offset}
   */
  public record Origin(String topic, int lane, String position, String nativeId) {}

  /**
   * Supplies the position and the raw form of a received message on demand. It must always return
   * the same values, on any thread.
   */
  public interface Source {
    /** The position of the message. */
    Origin origin();

    /** The message as the broker stores it. */
    RawMessage raw();

    /** The topic of {@link #origin}, which may be cheaper to get. */
    default String topic() {
      return origin().topic();
    }

    /**
     * The timestamp of a message in a log, in milliseconds since 1970, if its native id is its
     * position there; 0 if other content may have the same native id for another reason. Empty by
     * default.
     */
    default OptionalLong logTimestamp() {
      return OptionalLong.empty();
    }
  }

  private Received(
      Source brokerDetails, @Nullable String key, Map<String, String> allHeaders, byte[] body) {
    this.brokerDetails = brokerDetails;
    this.key = key;
    this.body = body;
    this.receivedBody = body;
    this.attempt = 1;
    this.lendsBody = false;
    String text = allHeaders.get(StampCodec.HEADER);
    this.stamp = text == null ? Optional.empty() : StampCodec.read(text);
    this.stampText = text;
    this.headers = text == null ? allHeaders : withoutStamp(allHeaders);
  }

  private static Map<String, String> withoutStamp(Map<String, String> allHeaders) {
    if (allHeaders.size() == 1) {
      return Map.of();
    }
    Map<String, String> users = new LinkedHashMap<>(allHeaders);
    users.remove(StampCodec.HEADER);
    return Collections.unmodifiableMap(users);
  }

  /**
   * Creates a received message for its first attempt.
   *
   * @param headers all headers, including the stamp's; unmodifiable
   */
  public static Received of(
      Origin origin, @Nullable String key, Map<String, String> headers, byte[] body) {
    return of(() -> origin, key, headers, body);
  }

  /**
   * A received message whose position is only created if it is needed.
   *
   * @param originSupplier always returns the same value, on any thread
   */
  public static Received of(
      Supplier<Origin> originSupplier,
      @Nullable String key,
      Map<String, String> headers,
      byte[] body) {
    return new Received(
        new Source() {
          @Override
          public Origin origin() {
            return originSupplier.get();
          }

          @Override
          public RawMessage raw() {
            return RawMessage.ofText(key, headers);
          }
        },
        key,
        headers,
        body);
  }

  /**
   * A received message that may contain more than text.
   *
   * @param headers all headers, including the stamp's; unmodifiable
   */
  public static Received of(
      Source source, @Nullable String key, Map<String, String> headers, byte[] body) {
    return new Received(source, key, headers, body);
  }

  private Received(Received original, int attempt, byte[] body, boolean lendsBody) {
    this.lendsBody = lendsBody;
    this.brokerDetails = original.brokerDetails;
    this.origin = original.origin;
    this.id = original.id;
    this.digestMatch = original.digestMatch;
    this.key = original.key;
    this.headers = original.headers;
    this.body = body;
    this.receivedBody = original.receivedBody;
    this.stamp = original.stamp;
    this.stampText = original.stampText;
    this.attempt = attempt;
  }

  /** A copy of this message at this attempt. */
  @CheckReturnValue
  public Received atAttempt(int attempt) {
    return attempt == this.attempt ? this : new Received(this, attempt, body, lendsBody);
  }

  /**
   * This message for one call of a handler, whose changes of the body stay in that call.
   *
   * @hidden for Bowline's consumer
   */
  @Internal
  public Received forHandler(int attempt) {
    return new Received(this, attempt, body, true);
  }

  /**
   * Forgets what a handler has changed in the body, before its call is repeated.
   *
   * @hidden for Bowline's stores
   */
  @Internal
  public void restoreBody() {
    lentBody = null;
  }

  /** A copy of this message with another body, which is not copied, and the same {@link #id}. */
  @CheckReturnValue
  public Received withBody(byte[] body) {
    return new Received(this, attempt, Objects.requireNonNull(body), lendsBody);
  }

  /**
   * The id of the message, the same at each delivery and in its dead letter: the one that Bowline
   * sent it with, or else the broker's own id. On RabbitMQ, a message of another client without a
   * {@code message-id} has a new id at each delivery.
   *
   * <p>Some ids may belong to several messages, and get a suffix that is {@linkplain
   * DerivedMessageId derived} from the message: a position in a log, as on Kafka, which is used
   * again in a recreated or truncated topic; an id that other clients keep when they change a
   * message, as on RocketMQ; and the id of a {@linkplain #stampMismatched() mismatched} stamp, or
   * of a stamp in a mirror of its topic.
   */
  public String id() {
    String known = id;
    if (known == null) {
      known =
          switch (digestMatch()) {
            case AS_SENT, RESPELLED -> FormerIdSuffix.removeFrom(stamp.orElseThrow().id(), headers);
            // In a mirrored topic, duplicates share one id, but copies under other keys get
            // their own.
            case MIRRORED ->
                DerivedMessageId.of(stamp.orElseThrow().id(), 0, "", key, headers, receivedBody);
            case UNSTAMPED, NONE -> idWithoutMatchingStamp();
          };
      id = known;
    }
    return known;
  }

  /**
   * The id that versions up to 1.4.0 give this message, if that is not its {@link #id}. They take a
   * stamp for another spelling of the topic as mismatched. Stores look it up, to recognise what
   * those versions have processed.
   *
   * @hidden for Bowline's stores
   */
  @Internal
  public Optional<String> formerId() {
    return switch (digestMatch()) {
      case RESPELLED -> Optional.of(idWithoutMatchingStamp());
      case AS_SENT -> stamp.map(Stamp::id).filter(stamped -> !stamped.equals(id()));
      case UNSTAMPED, MIRRORED, NONE -> Optional.empty();
    };
  }

  private String idWithoutMatchingStamp() {
    Origin at = origin();
    OptionalLong logged = brokerDetails.logTimestamp();
    if (stamp.isEmpty() && logged.isEmpty()) {
      return at.nativeId;
    }
    String base = stamp.map(Stamp::id).orElse(at.nativeId);
    return DerivedMessageId.of(
        base,
        logged.orElse(0),
        isNativeIdOfDelivery() ? "" : at.nativeId,
        key,
        headers,
        receivedBody);
  }

  /** A position outside a log, such as a delivery tag, changes with each delivery. */
  private boolean isNativeIdOfDelivery() {
    Origin at = origin();
    return brokerDetails.logTimestamp().isEmpty()
        && at.nativeId.equals(at.topic + "/" + at.lane + "/" + at.position);
  }

  /**
   * Whether the message has no id of its own, so that {@link #id} differs at each delivery.
   *
   * @hidden for Bowline's stores
   */
  @Internal
  public boolean hasNewIdAtEachDelivery() {
    return stamp.isEmpty() && isNativeIdOfDelivery();
  }

  /** The topic, lane and position of the message. */
  public Origin origin() {
    Origin known = origin;
    if (known == null) {
      known = brokerDetails.origin();
      origin = known;
    }
    return known;
  }

  /** The topic. */
  public String topic() {
    return brokerDetails.topic();
  }

  /** The topic to which the message was first sent: for a dead letter that of its original. */
  public String originalTopic() {
    return Objects.requireNonNullElse(EarlierLetterHeaders.firstTopic(headers), topic());
  }

  /** The key, if the message has one. Bytes that are not UTF-8 are shown as {@code 0x…}. */
  public Optional<String> key() {
    return Optional.ofNullable(key);
  }

  /**
   * The bytes of the key, if it has one: of text in UTF-8, of a {@linkplain Message#binaryKey
   * binary key} as they were sent. Do not change the array.
   */
  public Optional<byte[]> binaryKey() {
    return key()
        .flatMap(text -> BinaryKeyCodec.parseBinaryKey(text, headers))
        .or(() -> raw().key());
  }

  /**
   * The time that the broker stores with the message: on Kafka the record's timestamp, and on
   * RabbitMQ the property {@code timestamp}, in whole seconds, if another client has set it.
   * Otherwise it is empty. On Kafka, a dead letter or a replay has the time of that copy.
   */
  public Optional<Instant> timestamp() {
    long logged = brokerDetails.logTimestamp().orElse(0);
    return logged > 0
        ? Optional.of(Instant.ofEpochMilli(logged))
        : Optional.ofNullable(raw().properties().get("timestamp"))
            .filter(seconds -> seconds.matches("\\d{1,15}"))
            .map(seconds -> Instant.ofEpochSecond(Long.parseLong(seconds)));
  }

  /**
   * The name of the message's type, from the first of these headers that it has: {@value
   * Message#TYPE}, Spring's {@code __TypeId__}, and the type of a CloudEvent in binary mode ({@code
   * ce_type}, {@code ce-type}, {@code cloudEvents_type}, {@code cloudEvents:type}). It is the
   * sender's text: never load a class by it.
   */
  public Optional<String> type() {
    for (String name : TYPE_HEADERS) {
      String type = headers().get(name);
      if (type != null) {
        return Optional.of(type);
      }
    }
    return Optional.empty();
  }

  /**
   * The message's {@linkplain Message#tag(String) tag}: the routing key or tag that the broker
   * stores, also for a message of another client, or else the header {@value Message#TAG}. A
   * routing key that only names a queue or a lane is no tag.
   */
  public Optional<String> tag() {
    return raw()
        .tag()
        .or(() -> Optional.ofNullable(headers().get(Message.TAG)).filter(tag -> !tag.isBlank()));
  }

  /**
   * The sender's headers, without the stamp; unmodifiable. Of several headers with one name, this
   * has the last.
   */
  public Map<String, String> headers() {
    return headers;
  }

  /**
   * The bytes of the last header of this name: of text in UTF-8, of a {@linkplain
   * Message#binaryHeader binary header} as they were sent. Empty if it is missing or null.
   */
  public Optional<byte[]> binaryHeader(String name) {
    return raw().headers().stream()
        .filter(header -> header.name().equals(name))
        .reduce((_, later) -> later)
        .flatMap(RawMessage.Header::bytes);
  }

  /** The body; never null. Each call of a handler gets an array of its own. */
  public byte[] body() {
    if (!lendsBody) {
      return body;
    }
    byte[] lent = lentBody;
    if (lent == null) {
      lent = body.clone();
      lentBody = lent;
    }
    return lent;
  }

  /** The body as {@link #body()} shows it now, in an array that no handler can change. */
  byte[] bodyForCopy() {
    byte[] lent = lentBody;
    return lent == null ? body : lent.clone();
  }

  /**
   * The message as the broker stores it: with binary keys, repeated headers and properties that
   * only this broker has.
   */
  public RawMessage raw() {
    return brokerDetails.raw();
  }

  /**
   * Decodes the body; again at each call.
   *
   * @throws Undecodable if this codec can never read the body. Let it pass through the handler: the
   *     message is then dead-lettered at once
   */
  public <T> T body(Codec<T> codec) {
    return codec.decode(this);
  }

  /**
   * The body as UTF-8; invalid bytes are replaced by {@code U+FFFD}. To reject them, use {@code
   * body(Codec.text())}.
   */
  public String text() {
    return new String(Objects.requireNonNullElse(lentBody, body), UTF_8);
  }

  /**
   * Bowline's own header; empty if another client sent the message, or the header cannot be read.
   */
  public Optional<Stamp> stamp() {
    return stamp;
  }

  /**
   * Whether the message has a Bowline header that cannot be read: of a newer version or another
   * program. Such a message is delivered as one without that header.
   */
  public boolean stampGarbled() {
    return stampText != null && stamp.isEmpty();
  }

  /**
   * The text of the stamp, if that was written for this message.
   *
   * @hidden for Bowline's stores and copies
   */
  @Internal
  public Optional<String> matchingStampText() {
    return switch (digestMatch()) {
      case AS_SENT, RESPELLED -> Optional.ofNullable(stampText);
      case UNSTAMPED, MIRRORED, NONE -> Optional.empty();
    };
  }

  /**
   * Whether the stamp was written for another body or topic: a program copied the headers of a
   * message to this one, as stream processors do, or changed the body. Such a stamp does not
   * identify the message. An unchanged body in a mirror, named {@code prefix.topic}, matches.
   */
  public boolean stampMismatched() {
    return digestMatch() == DigestMatch.NONE;
  }

  private DigestMatch digestMatch() {
    DigestMatch known = digestMatch;
    if (known == null) {
      known = stamp.isEmpty() ? DigestMatch.UNSTAMPED : compareDigest(stamp.get().digest());
      digestMatch = known;
    }
    return known;
  }

  private DigestMatch compareDigest(long digest) {
    if (digest == Stamp.NO_DIGEST) {
      return DigestMatch.AS_SENT;
    }
    String topic = topic();
    long ofTopic = Digest.extractTopicCrc(digest, receivedBody);
    if (Digest.matchesTopic(topic, ofTopic)) {
      return DigestMatch.AS_SENT;
    }
    Map<String, String> properties = raw().properties();
    if (properties
        .getOrDefault(RawMessage.ROUTED_FROM, "")
        .lines()
        .anyMatch(from -> Digest.matchesTopic(from, ofTopic))) {
      return DigestMatch.AS_SENT;
    }
    String sentTo = properties.get(RawMessage.SENT_TO);
    if (sentTo != null && Digest.matchesTopic(sentTo, ofTopic)) {
      return DigestMatch.RESPELLED;
    }
    for (int dot = topic.indexOf('.'); dot >= 0; dot = topic.indexOf('.', dot + 1)) {
      if (Digest.matchesTopic(topic.substring(dot + 1), ofTopic)) {
        return DigestMatch.MIRRORED;
      }
    }
    return DigestMatch.NONE;
  }

  /** The number of this attempt, from 1: redeliveries by the broker and retries by the consumer. */
  public int attempt() {
    return attempt;
  }

  /** The id, position and attempt, never the body or the value of a header. */
  @Override
  public String toString() {
    return "Received[id="
        + LogSafeText.formatName(id())
        + ", topic="
        + LogSafeText.formatName(topic())
        + ", lane="
        + origin().lane
        + ", position="
        + origin().position
        + ", key="
        + LogSafeText.formatName(key)
        + ", attempt="
        + attempt
        + "]";
  }
}
