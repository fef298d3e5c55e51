// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.message;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.Lanes;
import io.bowline.message.RawMessage;
import io.bowline.message.Watermark;
import io.bowline.message.engine.StampCodec;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TransportException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.message.MessageBuilder;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.jspecify.annotations.Nullable;

/**
 * Converts messages to RocketMQ and back: headers are properties, and the lane is the message
 * group. Values that RocketMQ refuses (blank ones, control characters, its own names, an empty
 * body) are escaped; {@code docs/operation/rocketmq.md} describes the format for other languages.
 */
public final class RocketMessageConverter {
  static final String KEY_PROPERTY = "bowline-key";
  static final String EMPTY_BODY_PROPERTY = "bowline-empty-body";
  static final String ESCAPED_NAME_PREFIX = "bowline-header:";
  static final String ESCAPED_VALUE_PREFIX = "bowline-text:";

  /**
   * The limit for properties. The broker refuses more than 32,767 bytes; about 1,000 are its own
   * and the client's.
   */
  static final int MAX_PROPERTY_BYTES = 31_700;

  /** The tag, by which consumers filter, as a property of a raw message. */
  static final String TAG_PROPERTY = "tag";

  private static final String TAG_HEADER = io.bowline.message.Message.TAG;

  /** The keys of RocketMQ's index, separated by blanks, as a property of a raw message. */
  private static final String INDEX_KEYS_PROPERTY = "keys";

  private static final byte[] EMPTY_BODY_PLACEHOLDER = {0};
  private static final byte[] NO_BYTES = {};

  /** The names that RocketMQ or this transport uses; the broker's list differs between versions. */
  private static final Pattern RESERVED_NAME_PATTERN =
      Pattern.compile("[A-Z0-9_#]+|_.*|bowline-.*");

  /**
   * The prefix of a property that the broker adds and the proxy does not remove: the message group,
   * as __SHARDINGKEY.
   */
  private static final String BROKER_PROPERTY_PREFIX = "__";

  private static final Pattern LANE_MESSAGE_GROUP_PATTERN = Pattern.compile("L\\d{1,4}");

  private final ClientServiceProvider serviceProvider;

  /** The topic of the last message, whose name was checked. */
  private volatile ValidatedTopicName lastValidatedTopic = new ValidatedTopicName("", "");

  private record ValidatedTopicName(String name, String nameAtBroker) {}

  public RocketMessageConverter(ClientServiceProvider serviceProvider) {
    this.serviceProvider = serviceProvider;
  }

  public ClientServiceProvider serviceProvider() {
    return serviceProvider;
  }

  public static String messageGroupOf(int lane) {
    return "L" + lane;
  }

  private String toBrokerTopic(String name) {
    ValidatedTopicName known = lastValidatedTopic;
    if (!known.name.equals(name)) {
      known = new ValidatedTopicName(name, RocketNames.toBrokerTopic(name));
      lastValidatedTopic = known;
    }
    return known.nameAtBroker;
  }

  /**
   * Converts a message for sending.
   *
   * @throws TransportException REFUSED if RocketMQ cannot store it
   */
  public Message toRocketMessage(Outgoing message) {
    Map<String, String> properties = toProperties(message);
    String tag = RocketTags.tagToWrite(message);
    if (tag != null && tag.equals(message.tag()) && RocketTags.isTagInherited(message)) {
      properties.remove(escapeName(TAG_HEADER)); // the original had no such header
    }
    int bytes = 0;
    for (Map.Entry<String, String> each : properties.entrySet()) {
      bytes += each.getKey().getBytes(UTF_8).length + each.getValue().getBytes(UTF_8).length + 2;
    }
    if (bytes > MAX_PROPERTY_BYTES) {
      throw TransportException.ofMessage(
          "%s was not sent: its headers and key take %d bytes, RocketMQ carries at most %d"
              .formatted(message, bytes, MAX_PROPERTY_BYTES),
          null);
    }
    String topic = toBrokerTopic(message.topic());
    try {
      return buildMessage(message, topic, tag, properties);
    } catch (IllegalArgumentException e) {
      throw TransportException.ofMessage(
          "%s was not sent: RocketMQ does not allow one of its headers, keys or its tag: %s"
              .formatted(message, e.getMessage()),
          e);
    }
  }

  private Message buildMessage(
      Outgoing message, String topic, @Nullable String tag, Map<String, String> properties) {
    MessageBuilder builder =
        serviceProvider
            .newMessageBuilder()
            .setTopic(topic)
            .setMessageGroup(messageGroupOf(message.lane()))
            .setBody(message.body().length == 0 ? EMPTY_BODY_PLACEHOLDER : message.body());
    properties.forEach(builder::addProperty);
    if (tag != null) {
      builder.setTag(tag);
    }
    Optional<RawMessage> raw = message.raw();
    String keys = raw.isPresent() ? raw.get().properties().get(INDEX_KEYS_PROPERTY) : null;
    if (keys != null) {
      builder.setKeys(keys.split(" "));
    } else if (raw.filter(RocketMessageConverter::wasReadFromRocketMq).isEmpty()
        && message.key() != null
        && isIndexableKey(message.key())) {
      builder.setKeys(message.key());
    }
    return builder.build();
  }

  /**
   * Whether the raw form of a copied message was read from RocketMQ, which is assumed if it has a
   * body and only text headers. A new message of that shape carries no raw form.
   */
  private static boolean wasReadFromRocketMq(RawMessage raw) {
    return raw.hasBody()
        && raw.headers().stream().allMatch(header -> header.value().orElse(null) instanceof String);
  }

  private static Map<String, String> toProperties(Outgoing message) {
    Map<String, String> plain = message.raw().map(RawMessage::properties).orElse(Map.of());
    Map<String, String> properties = new LinkedHashMap<>();
    message
        .headers()
        .forEach((name, value) -> {
          if (value.equals(plain.get(name))) {
            properties.put(name, value);
          } else {
            properties.put(escapeName(name), escapeValue(value));
          }
        });
    if (message.key() != null) {
      properties.put(KEY_PROPERTY, escapeValue(message.key()));
    }
    if (message.body().length == 0) {
      properties.put(EMPTY_BODY_PROPERTY, "true");
    }
    return properties;
  }

  /** Reads a received message, delivered for the {@code attempt}-th time. */
  public RocketDelivery toDelivery(
      MessageView view, MessagePosition position, int attempt, SubscribedTopic topic) {
    MessageContent content =
        new MessageContent(
            view.getTag().orElse(null),
            view.getKeys(),
            view.getProperties(),
            view.getMessageGroup().orElse(null),
            toByteArray(view.getBody()));
    return toDelivery(content, position, attempt, topic);
  }

  /**
   * What a producer set in a message.
   *
   * @param messageGroup the message group
   */
  @SuppressWarnings("ArrayRecordComponent") // passed on, never compared
  public record MessageContent(
      @Nullable String tag,
      Collection<String> keys,
      Map<String, String> properties,
      @Nullable String messageGroup,
      byte[] body) {}

  /**
   * Converts the content of a message to a delivery, whether it came from a proxy or directly from
   * a broker.
   */
  public RocketDelivery toDelivery(
      MessageContent content, MessagePosition position, int attempt, SubscribedTopic topic) {
    Map<String, String> headers = new LinkedHashMap<>();
    Map<String, String> beside = new HashMap<>();
    if (!content.keys.isEmpty()) {
      beside.put(INDEX_KEYS_PROPERTY, String.join(" ", content.keys));
    }
    Map<String, String> properties = content.properties;
    int size = 0;
    for (Map.Entry<String, String> property : properties.entrySet()) {
      String name = property.getKey();
      String value = property.getValue();
      if (!name.equals(KEY_PROPERTY)
          && !name.equals(EMPTY_BODY_PROPERTY)
          && !name.startsWith(BROKER_PROPERTY_PREFIX)) {
        headers.put(unescapeName(name), unescapeValue(value));
        size += name.length() + value.length();
        if (!name.startsWith(ESCAPED_NAME_PREFIX) && !escapeName(name).equals(name)) {
          beside.put(name, value); // other clients may use this name, and a copy keeps it
        }
      }
    }
    String tag =
        RocketTags.PASSES_ALL_FILTERS_TAG.equals(content.tag)
            ? headers.get(TAG_HEADER)
            : content.tag;
    if (tag != null) {
      beside.put(TAG_PROPERTY, tag);
    }
    String group = content.messageGroup;
    String key = readKey(properties.get(KEY_PROPERTY), group);
    byte[] body = properties.containsKey(EMPTY_BODY_PROPERTY) ? NO_BYTES : content.body;
    return new RocketDelivery(
        topic.name(),
        chooseLane(group, key, position, topic.lanes()),
        key,
        Collections.unmodifiableMap(headers),
        body,
        beside,
        position,
        attempt,
        size + body.length + (key == null ? 0 : key.length()),
        key);
  }

  /**
   * A subscribed topic.
   *
   * @param name the topic as the caller named it
   * @param lanes the number of lanes
   */
  public record SubscribedTopic(String name, int lanes) {}

  private static int chooseLane(
      @Nullable String messageGroup, @Nullable String key, MessagePosition position, int lanes) {
    if (messageGroup == null) {
      // On a NORMAL topic the messages of a key are in all queues.
      return key == null ? position.queueNumber() % lanes : Lanes.of(key, lanes);
    }
    return LANE_MESSAGE_GROUP_PATTERN.matcher(messageGroup).matches()
        ? Integer.parseInt(messageGroup.substring(1)) % lanes
        : Lanes.of(messageGroup, lanes);
  }

  /**
   * Returns a message's key from Bowline's key property. Without that, the key is the message
   * group, by which other clients order their messages, unless it only names a lane.
   */
  private static @Nullable String readKey(
      @Nullable String keyProperty, @Nullable String messageGroup) {
    if (keyProperty != null) {
      return unescapeValue(keyProperty);
    }
    return messageGroup == null || LANE_MESSAGE_GROUP_PATTERN.matcher(messageGroup).matches()
        ? null
        : messageGroup;
  }

  /** Whether RocketMQ's index of keys can contain this key; the index separates keys by blanks. */
  private static boolean isIndexableKey(String key) {
    return !key.isEmpty() && key.length() <= 128 && key.chars().allMatch(c -> c > ' ' && c < 127);
  }

  private static String escapeName(String name) {
    boolean ours = name.equals(StampCodec.HEADER) || name.equals(Watermark.HEADER);
    return !ours && RESERVED_NAME_PATTERN.matcher(name).matches()
        ? ESCAPED_NAME_PREFIX + name
        : name;
  }

  private static String unescapeName(String name) {
    return name.startsWith(ESCAPED_NAME_PREFIX)
        ? name.substring(ESCAPED_NAME_PREFIX.length())
        : name;
  }

  private static String escapeValue(String value) {
    boolean plain = isPrintable(value) && !value.startsWith(ESCAPED_VALUE_PREFIX);
    return plain ? value : ESCAPED_VALUE_PREFIX + URLEncoder.encode(value, UTF_8);
  }

  /** Whether a value has no control characters, and something else than blanks. */
  private static boolean isPrintable(String value) {
    boolean blank = true;
    for (int i = 0; i < value.length(); i++) {
      char letter = value.charAt(i);
      if (Character.isISOControl(letter)) {
        return false;
      }
      blank = blank && Character.isWhitespace(letter);
    }
    return !blank;
  }

  private static String unescapeValue(String value) {
    if (!value.startsWith(ESCAPED_VALUE_PREFIX)) {
      return value;
    }
    try {
      return URLDecoder.decode(value.substring(ESCAPED_VALUE_PREFIX.length()), UTF_8);
    } catch (IllegalArgumentException _) {
      return value;
    }
  }

  public static byte[] toByteArray(ByteBuffer body) {
    byte[] bytes = new byte[body.remaining()];
    body.get(bytes);
    return bytes;
  }
}
