// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.names;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The names of exchanges and queues; see {@code docs/operation/rabbitmq.md}. */
public final class RabbitNames {
  public static final String DEFAULT_EXCHANGE = "";

  /** The length limit of names and routing keys in AMQP, in bytes. */
  public static final int MAX_NAME_BYTES = 255;

  private static final Pattern RESERVED_TOPIC_PATTERN =
      Pattern.compile(".*\\.(lanes|lane-\\d+)", Pattern.DOTALL);

  /** The routing keys of all possible lanes. */
  private static final String[] ROUTING_KEYS =
      IntStream.range(0, TopicSpec.MAX_LANES).mapToObj(Integer::toString).toArray(String[]::new);

  private RabbitNames() {}

  /**
   * The queue of one lane of a group. Dots and percent signs in the group are escaped; otherwise
   * group {@code b.c} of topic {@code a} and group {@code c} of topic {@code a.b} would share a
   * queue.
   */
  public static String queue(String topic, String group, int lane) {
    return groupPrefix(topic, group) + lane;
  }

  /** The group that a queue of a topic belongs to; the queue's name if Bowline did not name it. */
  public static String groupOf(String topic, String queue) {
    Matcher ours = Pattern.compile(Pattern.quote(topic) + "\\.([^.]+)\\.\\d+").matcher(queue);
    return ours.matches() ? ours.group(1).replace("%2E", ".").replace("%25", "%") : queue;
  }

  /** The queue whose consumers are the members of the group. */
  public static String membersQueue(String topic, String group) {
    return groupPrefix(topic, group) + "members";
  }

  /**
   * The exchange that marks the queue of a group as bound by tags only. Its suffix must be none
   * that users choose, and no longer than that of {@link #membersQueue}.
   */
  public static String tagFilterMarkerExchange(String topic, String group) {
    return groupPrefix(topic, group) + "bl-tags";
  }

  /**
   * The name of the exchange whose existence shows that a group's dead-letter queues were created
   * after their topic, and may lack earlier dead letters. Its suffix has the same limits as that of
   * {@link #tagFilterMarkerExchange}.
   */
  public static String lateReplayMarkerExchange(String topic, String group) {
    return groupPrefix(topic, group) + "bl-late";
  }

  /**
   * The name of the marker exchange that shows that a group's dead-letter queues have existed. Its
   * suffix has the same limits as that of {@link #tagFilterMarkerExchange}.
   */
  public static String replayExistedMarkerExchange(String topic, String group) {
    return groupPrefix(topic, group) + "bl-made";
  }

  /**
   * The name of the marker exchange that shows that a group's dead-letter queues were deleted. Its
   * suffix has the same limits as that of {@link #tagFilterMarkerExchange}.
   */
  public static String replayDeletedMarkerExchange(String topic, String group) {
    return groupPrefix(topic, group) + "bl-lost";
  }

  /**
   * The routing key that leads replayed messages to this queue alone. It has many dot-separated
   * words, so that the binding patterns of other queues are unlikely to match it.
   */
  public static String replayRoutingKey(String queue) {
    return "bowline.replay.for.one.queue." + UUID.nameUUIDFromBytes(queue.getBytes(UTF_8));
  }

  /**
   * A routing key for a message that only its hidden keys should route. It is above all lanes, so
   * no group is bound by it. Readers take such a number for a lane's key, and not for a tag, unless
   * it equals the message's tag.
   */
  public static String unboundRoutingKey(@Nullable String tag) {
    return "9999".equals(tag) ? "9998" : "9999";
  }

  private static String groupPrefix(String topic, String group) {
    return topic + "." + group.replace("%", "%25").replace(".", "%2E") + ".";
  }

  /** The exchange that marks a lane of the topic as existing. */
  public static String laneMarkerExchange(String topic, int lane) {
    return topic + ".lane-" + lane;
  }

  /**
   * The name of the exchange that fixes a topic's number of lanes: the broker refuses to declare it
   * again with another number.
   */
  public static String laneCountGuardExchange(String topic) {
    return topic + ".lanes";
  }

  public static String routingKey(int lane) {
    return lane >= 0 && lane < ROUTING_KEYS.length ? ROUTING_KEYS[lane] : Integer.toString(lane);
  }

  /**
   * Checks that all names made from a topic and a group can exist.
   *
   * @throws TransportException REFUSED
   */
  public static void requireValidNames(String topic, String group) {
    if (topic.startsWith("amq.") && !group.isEmpty()) {
      throw new TransportException(
          Verdict.REFUSED,
          "Exchange '%s' is RabbitMQ's own, and no queue may be named after it: declare an exchange of your own, bind it to '%s' (exchange.bind), and consume that one"
              .formatted(topic, topic));
    }
    int longest =
        Math.max(utf8Length(laneCountGuardExchange(topic)), utf8Length(membersQueue(topic, group)));
    if (longest > MAX_NAME_BYTES || utf8Length(laneMarkerExchange(topic, 1000)) > MAX_NAME_BYTES) {
      throw new TransportException(
          Verdict.REFUSED,
          "Topic '%s' with group '%s' makes names of more than %d bytes, which AMQP cannot carry;"
                  .formatted(topic, group, MAX_NAME_BYTES)
              + " choose shorter ones");
    }
  }

  /**
   * Checks that a topic may be created.
   *
   * @throws TransportException REFUSED if its name is one that Bowline uses for parts of another
   *     topic
   */
  public static void requireUnreservedTopic(String topic) {
    if (RESERVED_TOPIC_PATTERN.matcher(topic).matches()) {
      throw new TransportException(
          Verdict.REFUSED,
          "Topic '%s': names ending in .lanes or .lane-<number> mark the lanes of other topics;"
                  .formatted(topic)
              + " choose another");
    }
  }

  /** Whether a name is short enough for AMQP. A character has at most three bytes in UTF-8. */
  public static boolean isShortEnough(String text) {
    return text.length() <= MAX_NAME_BYTES / 3 || utf8Length(text) <= MAX_NAME_BYTES;
  }

  public static int utf8Length(String text) {
    return text.getBytes(UTF_8).length;
  }
}
