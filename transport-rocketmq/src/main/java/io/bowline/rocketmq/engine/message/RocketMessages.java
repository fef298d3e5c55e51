// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.message;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.Lanes;
import io.bowline.message.RawMessage;
import io.bowline.message.StampCodec;
import io.bowline.message.Watermark;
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
public final class RocketMessages {
  static final String KEY = "bowline-key";
  static final String EMPTY_BODY = "bowline-empty-body";
  static final String ESCAPED_NAME = "bowline-header:";
  static final String ESCAPED_VALUE = "bowline-text:";

  /**
   * The limit for properties. The broker refuses more than 32,767 bytes; about 1,000 are its own
   * and the client's.
   */
  static final int MAX_PROPERTY_BYTES = 31_700;

  /** The tag, by which consumers filter, as a property of a raw message. */
  static final String TAG = "tag";

  private static final String TAG_HEADER = io.bowline.message.Message.TAG;

  /** The keys of RocketMQ's index, separated by blanks, as a property of a raw message. */
  private static final String KEYS = "keys";

  private static final byte[] PLACEHOLDER = {0};
  private static final byte[] NOTHING = {};

  /** The names that RocketMQ or this transport uses; the broker's list differs between versions. */
  private static final Pattern RESERVED = Pattern.compile("[A-Z0-9_#]+|_.*|bowline-.*");

  /**
   * The prefix of a property that the broker adds and the proxy does not remove: the message group,
   * as __SHARDINGKEY.
   */
  private static final String BROKERS = "__";

  private static final Pattern OUR_GROUP = Pattern.compile("L\\d{1,4}");

  private final ClientServiceProvider client;

  /** The topic of the last message, whose name was checked. */
  private volatile Topic last = new Topic("", "");

  private record Topic(String name, String atBroker) {}

  public RocketMessages(ClientServiceProvider client) {
    this.client = client;
  }

  public ClientServiceProvider client() {
    return client;
  }

  public static String groupOf(int lane) {
    return "L" + lane;
  }

  private String topic(String name) {
    Topic known = last;
    if (!known.name.equals(name)) {
      known = new Topic(name, RocketNames.topic(name));
      last = known;
    }
    return known.atBroker;
  }

  /**
   * Converts a message for sending.
   *
   * @throws TransportException REFUSED if RocketMQ cannot store it
   */
  public Message written(Outgoing message) {
    Map<String, String> properties = properties(message);
    String tag = RocketTags.written(message);
    if (tag != null && tag.equals(message.tag()) && RocketTags.inherited(message)) {
      properties.remove(escapedName(TAG_HEADER)); // the original had no such header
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
    String topic = topic(message.topic());
    try {
      return built(message, topic, tag, properties);
    } catch (IllegalArgumentException e) {
      throw TransportException.ofMessage(
          "%s was not sent: RocketMQ does not allow one of its headers, keys or its tag: %s"
              .formatted(message, e.getMessage()),
          e);
    }
  }

  private Message built(
      Outgoing message, String topic, @Nullable String tag, Map<String, String> properties) {
    MessageBuilder builder =
        client
            .newMessageBuilder()
            .setTopic(topic)
            .setMessageGroup(groupOf(message.lane()))
            .setBody(message.body().length == 0 ? PLACEHOLDER : message.body());
    properties.forEach(builder::addProperty);
    if (tag != null) {
      builder.setTag(tag);
    }
    Optional<RawMessage> raw = message.raw();
    String keys = raw.isPresent() ? raw.get().properties().get(KEYS) : null;
    if (keys != null) {
      builder.setKeys(keys.split(" "));
    } else if (raw.filter(RocketMessages::isCopy).isEmpty()
        && message.key() != null
        && searchable(message.key())) {
      builder.setKeys(message.key());
    }
    return builder.build();
  }

  /**
   * Whether a raw part was read from RocketMQ, and so has a body and only text headers. A new
   * message like that has no raw part.
   */
  private static boolean isCopy(RawMessage raw) {
    return raw.hasBody()
        && raw.headers().stream().allMatch(header -> header.value().orElse(null) instanceof String);
  }

  private static Map<String, String> properties(Outgoing message) {
    Map<String, String> plain = message.raw().map(RawMessage::properties).orElse(Map.of());
    Map<String, String> properties = new LinkedHashMap<>();
    message
        .headers()
        .forEach(
            (name, value) -> {
              if (value.equals(plain.get(name))) {
                properties.put(name, value);
              } else {
                properties.put(escapedName(name), escapedValue(value));
              }
            });
    if (message.key() != null) {
      properties.put(KEY, escapedValue(message.key()));
    }
    if (message.body().length == 0) {
      properties.put(EMPTY_BODY, "true");
    }
    return properties;
  }

  /** Reads a received message, delivered for the {@code attempt}-th time. */
  public RocketDelivery read(
      MessageView view, MessagePosition place, int attempt, SubscribedTopic topic) {
    Content content =
        new Content(
            view.getTag().orElse(null),
            view.getKeys(),
            view.getProperties(),
            view.getMessageGroup().orElse(null),
            bytes(view.getBody()));
    return read(content, place, attempt, topic);
  }

  /**
   * What a producer set in a message.
   *
   * @param group the message group
   */
  @SuppressWarnings("ArrayRecordComponent") // passed on, never compared
  public record Content(
      @Nullable String tag,
      Collection<String> keys,
      Map<String, String> properties,
      @Nullable String group,
      byte[] body) {}

  /** Converts a message that did not come from a proxy. */
  public RocketDelivery read(
      Content content, MessagePosition place, int attempt, SubscribedTopic topic) {
    Map<String, String> headers = new LinkedHashMap<>();
    Map<String, String> beside = new HashMap<>();
    if (!content.keys.isEmpty()) {
      beside.put(KEYS, String.join(" ", content.keys));
    }
    Map<String, String> properties = content.properties;
    int size = 0;
    for (Map.Entry<String, String> property : properties.entrySet()) {
      String name = property.getKey();
      String value = property.getValue();
      if (!name.equals(KEY) && !name.equals(EMPTY_BODY) && !name.startsWith(BROKERS)) {
        headers.put(plainName(name), plainValue(value));
        size += name.length() + value.length();
        if (!name.startsWith(ESCAPED_NAME) && !escapedName(name).equals(name)) {
          beside.put(name, value); // other clients may use this name, and a copy keeps it
        }
      }
    }
    String tag = RocketTags.FOR_ALL.equals(content.tag) ? headers.get(TAG_HEADER) : content.tag;
    if (tag != null) {
      beside.put(TAG, tag);
    }
    String group = content.group;
    String key = key(properties.get(KEY), group);
    byte[] body = properties.containsKey(EMPTY_BODY) ? NOTHING : content.body;
    return new RocketDelivery(
        topic.name(),
        lane(group, key, place, topic.lanes()),
        key,
        Collections.unmodifiableMap(headers),
        body,
        beside,
        place,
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

  private static int lane(
      @Nullable String group, @Nullable String key, MessagePosition place, int lanes) {
    if (group == null) {
      // On a NORMAL topic the messages of a key are in all queues.
      return key == null ? place.queueNumber() % lanes : Lanes.of(key, lanes);
    }
    return OUR_GROUP.matcher(group).matches()
        ? Integer.parseInt(group.substring(1)) % lanes
        : Lanes.of(group, lanes);
  }

  /** Other clients order by message group, so that is the key of their messages. */
  private static @Nullable String key(@Nullable String ours, @Nullable String group) {
    if (ours != null) {
      return plainValue(ours);
    }
    return group == null || OUR_GROUP.matcher(group).matches() ? null : group;
  }

  /** Whether RocketMQ's index of keys can contain this key; the index separates keys by blanks. */
  private static boolean searchable(String key) {
    return !key.isEmpty() && key.length() <= 128 && key.chars().allMatch(c -> c > ' ' && c < 127);
  }

  private static String escapedName(String name) {
    boolean ours = name.equals(StampCodec.HEADER) || name.equals(Watermark.HEADER);
    return !ours && RESERVED.matcher(name).matches() ? ESCAPED_NAME + name : name;
  }

  private static String plainName(String name) {
    return name.startsWith(ESCAPED_NAME) ? name.substring(ESCAPED_NAME.length()) : name;
  }

  private static String escapedValue(String value) {
    boolean plain = isPrintable(value) && !value.startsWith(ESCAPED_VALUE);
    return plain ? value : ESCAPED_VALUE + URLEncoder.encode(value, UTF_8);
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

  private static String plainValue(String value) {
    if (!value.startsWith(ESCAPED_VALUE)) {
      return value;
    }
    try {
      return URLDecoder.decode(value.substring(ESCAPED_VALUE.length()), UTF_8);
    } catch (IllegalArgumentException notOurs) {
      return value;
    }
  }

  public static byte[] bytes(ByteBuffer body) {
    byte[] bytes = new byte[body.remaining()];
    body.get(bytes);
    return bytes;
  }
}
