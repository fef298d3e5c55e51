// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What a real broker refuses with its default settings. */
enum BrokerLimits {
  KAFKA("Kafka") {
    @Override
    @Nullable String ruleBrokenByNames(String topic, String group) {
      return topic.matches("(?!\\.{1,2}$)[\\w.-]{1,249}")
          ? null
          : "a topic's name has at most 249 letters, digits, '.', '_' and '-'";
    }

    @Override
    @Nullable String ruleBrokenBy(Outgoing message) {
      long size = message.body().length + headerBytes(message) + KAFKA_FRAMING_BYTES;
      // The transport compresses a dead letter that its headers have made too large.
      return size <= MIB || message.headers().containsKey(DeadLetterHeaders.TOPIC)
          ? null
          : "body, key and headers take at most 1 MiB together";
    }
  },

  RABBITMQ("RabbitMQ") {
    @Override
    @Nullable String ruleBrokenByNames(String topic, String group) {
      if (topic.matches("amq\\..*|.*\\.(lanes|lane-\\d+)")) {
        return "a topic's name does not begin with amq. or end in .lanes or .lane-<number>";
      }
      return utf8Length(topic + "." + group.replaceAll("[.%]", "%2E") + ".members") <= 255
          ? null
          : "topic and group take at most 246 bytes together";
    }

    @Override
    @Nullable String ruleBrokenBy(Outgoing message) {
      if (message.body().length > 16 * MIB) {
        return "a body takes at most 16 MiB";
      }

      return headerBytes(message) <= 128 * KIB ? null : "key and headers take at most 128 KiB";
    }
  },

  ROCKETMQ("RocketMQ") {
    @Override
    @Nullable String ruleBrokenByNames(String topic, String group) {
      return topic.replace(".", "--").matches("[\\w-]{1,127}")
              && group.replace(".", "--").matches("[\\w-]{0,120}")
          ? null
          : "names consist of letters, digits, '.', '_' and '-': at most 127 for a topic and 120"
              + " for a group, where a dot counts twice";
    }

    @Override
    @Nullable String ruleBrokenBy(Outgoing message) {
      if (message.body().length > 4 * MIB) {
        return "a body takes at most 4 MiB";
      }
      String tag = message.tag();
      if (tag != null && tag.contains("|")) {
        return "a tag has no '|'";
      }
      int headers = message.headers().size() + (message.key() == null ? 0 : 1);
      return headers <= 128 && headerBytes(message) <= 16 * KIB
          ? null
          : "there are at most 128 headers, which take at most 16 KiB with the key";
    }
  };

  private static final int KIB = 1 << 10;
  private static final int MIB = 1 << 20;

  /** The approximate overhead of a Kafka batch with one record, in bytes. */
  private static final int KAFKA_FRAMING_BYTES = 100;

  private final String brokerName;

  BrokerLimits(String brokerName) {
    this.brokerName = brokerName;
  }

  /** The rule that these names break, or null. The group is empty if there is none. */
  abstract @Nullable String ruleBrokenByNames(String topic, String group);

  /** The rule that a message breaks, or null. */
  abstract @Nullable String ruleBrokenBy(Outgoing message);

  /** Reads the value of the property {@code limits}. */
  static Set<BrokerLimits> parse(String names) {
    if (names.equals("all")) {
      return EnumSet.allOf(BrokerLimits.class);
    }
    Set<BrokerLimits> named = EnumSet.noneOf(BrokerLimits.class);
    for (String name : names.split(",", -1)) {
      try {
        named.add(valueOf(name.strip().toUpperCase(Locale.ROOT)));
      } catch (IllegalArgumentException unknown) {
        throw new TransportException(
            Verdict.REFUSED,
            "Property limits names no broker by '%s': write kafka, rabbitmq or rocketmq, several with commas, or all"
                .formatted(name),
            unknown);
      }
    }
    return named;
  }

  void checkNames(String topic, String group) {
    String rule = ruleBrokenByNames(topic, group);
    if (rule != null) {
      throw new TransportException(
          Verdict.REFUSED,
          "%s would refuse %s: %s".formatted(brokerName, describeNames(topic, group), rule));
    }
  }

  static String describeNames(String topic, String group) {
    return "topic '" + topic + "'" + (group.isEmpty() ? "" : " with group '" + group + "'");
  }

  /**
   * Whether a message is clearly within the limits of all brokers. This estimate avoids encoding
   * the headers of a usual message: a char takes at most 3 bytes.
   */
  static boolean isClearlyWithinAllLimits(Outgoing message) {
    String key = message.key();
    long chars = key == null ? 0 : key.length();
    for (Map.Entry<String, String> header : message.headers().entrySet()) {
      chars += header.getKey().length() + header.getValue().length();
    }
    return message.tag() == null
        && message.body().length < MIB / 2
        && message.headers().size() < 128
        && 3 * chars < 16 * KIB;
  }

  @Override
  public String toString() {
    return brokerName;
  }

  Optional<String> findRefusalReason(Outgoing message) {
    return Optional.ofNullable(ruleBrokenBy(message))
        .map(rule -> brokerName + " would refuse it with its default settings: " + rule);
  }

  private static long headerBytes(Outgoing message) {
    return utf8Length(message.key())
        + message.headers().entrySet().stream()
            .mapToLong(header -> utf8Length(header.getKey()) + utf8Length(header.getValue()))
            .sum();
  }

  private static long utf8Length(@Nullable String text) {
    return text == null ? 0 : text.getBytes(StandardCharsets.UTF_8).length;
  }
}
