// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.message;

import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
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

  /** The most spellings of one name that are listed: all those of a name with 8 dots. */
  private static final int MAX_SPELLINGS = 256;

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

  /**
   * The names that the broker stores as it stores this one. The first has dots wherever it can, and
   * is followed by this name and the broker's.
   */
  public static List<String> spellings(String name) {
    String stored = name.replace(".", DOT_REPLACEMENT);
    Set<String> all = new LinkedHashSet<>(List.of(fromBrokerName(stored), name, stored));
    addSpellings("", stored, all);
    return List.copyOf(all);
  }

  private static void addSpellings(String spelledStart, String storedRest, Set<String> all) {
    int dashes = storedRest.indexOf(DOT_REPLACEMENT);
    if (all.size() >= MAX_SPELLINGS) {
      return;
    }
    if (dashes < 0) {
      all.add(spelledStart + storedRest);
      return;
    }
    String before = spelledStart + storedRest.substring(0, dashes);
    addSpellings(before + ".", storedRest.substring(dashes + DOT_REPLACEMENT.length()), all);
    addSpellings(before + "-", storedRest.substring(dashes + 1), all);
  }

  /** Whether a name has several {@link #spellings}. */
  static boolean hasOtherSpellings(String name) {
    return name.contains(".") || name.contains(DOT_REPLACEMENT);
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
