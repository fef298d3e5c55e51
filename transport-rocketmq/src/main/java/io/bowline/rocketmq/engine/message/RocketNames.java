// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.message;

import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.regex.Pattern;

/**
 * Converts names to those that RocketMQ allows: letters, digits, {@code _} and {@code -}. A dot
 * becomes two dashes; other names are unchanged. A name may begin with the namespace of a classic
 * client, as in {@code live%orders}. Names that begin with {@code %} are the broker's own.
 */
public final class RocketNames {
  private static final Pattern ALLOWED_NAME_PATTERN =
      Pattern.compile("([a-zA-Z0-9_-]+%)?[a-zA-Z0-9_-]+");
  private static final int MAX_TOPIC_LENGTH = 127;
  private static final int MAX_GROUP_LENGTH = 120;
  private static final String DOT_REPLACEMENT = "--";

  private RocketNames() {}

  /**
   * The broker's name for a topic.
   *
   * @throws TransportException REFUSED if RocketMQ does not allow the name
   */
  public static String toBrokerTopic(String topic) {
    return toValidBrokerName("topic", topic, MAX_TOPIC_LENGTH);
  }

  /**
   * The broker's name for a group.
   *
   * @throws TransportException REFUSED if RocketMQ does not allow the name
   */
  public static String toBrokerGroup(String group) {
    return toValidBrokerName("group", group, MAX_GROUP_LENGTH);
  }

  /** Converts a name at the broker back to the user's: two dashes become a dot. */
  public static String fromBrokerName(String name) {
    return name.replace(DOT_REPLACEMENT, ".");
  }

  private static String toValidBrokerName(String resourceKind, String name, int maxLength) {
    String allowed = name.replace(".", DOT_REPLACEMENT);
    if (!ALLOWED_NAME_PATTERN.matcher(allowed).matches() || allowed.length() > maxLength) {
      throw new TransportException(
          Verdict.REFUSED,
          "RocketMQ has no %s named '%s': 1 to %d letters, digits, dots, '_' and '-' are allowed"
                  .formatted(resourceKind, name, maxLength)
              + " (a dot counts twice), and one '%' after a namespace");
    }
    return allowed;
  }
}
