// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import com.rabbitmq.client.Envelope;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.engine.StampCodec;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * What the routing key of a delivery says about its tag. A shovel replaces the key by the name of a
 * queue, and a queue that dead-letters a message may replace it by one of its own. Pure.
 */
record RoutingKeyInterpreter(Envelope envelope, Map<String, Object> headers) {
  /**
   * The name of the property from which the core module reads a message's tag, in preference to the
   * routing key. A blank value means that the routing key is not a tag.
   */
  static final String TAG_PROPERTY = "tag";

  /** The property with the tags that a moved message may have had, one on each line. */
  static final String EARLIER_TAGS_PROPERTY = "earlier-tags";

  /** An entry among the earlier tags which says that the message may have had any tag. */
  private static final String ANY_TAG = "#";

  private static final Pattern LANE_KEY_PATTERN = Pattern.compile("0|[1-9]\\d{0,3}");

  /**
   * Whether the sender chose the routing key. False for a key that Bowline chose: a lane number of
   * this or another topic, or the queue name of a replay.
   */
  boolean isChosenBySender(int lane) {
    String key = envelope.getRoutingKey();
    if (key.equals(RabbitNames.routingKey(lane))) {
      return false;
    }
    if (isKeyAQueueName()) {
      return !headers.containsKey(DeadLetterHeaders.REPLAY_RUN);
    }
    return !isStamped() || !LANE_KEY_PATTERN.matcher(key).matches() || key.equals(tagHeader());
  }

  /**
   * Adds {@link #TAG_PROPERTY} and {@link #EARLIER_TAGS_PROPERTY} to properties that have the
   * original's key.
   */
  void addTagProperties(Map<String, String> properties) {
    boolean keyIsQueue =
        isKeyAQueueName()
            && envelope.getRoutingKey().equals(properties.get(RabbitMessageConverter.ROUTING_KEY));
    if (keyIsQueue) {
      properties.put(TAG_PROPERTY, "");
    }
    Set<String> earlier =
        new TreeSet<>(properties.getOrDefault(EARLIER_TAGS_PROPERTY, "").lines().toList());
    // A dead letter has a stamp too, even if another client sent its original.
    boolean sentByBowline = isStamped() && !headers.containsKey(DeadLetterHeaders.TOPIC);
    if (tagHeader().isBlank() && !sentByBowline) {
      earlier.addAll(keyIsQueue ? List.of(ANY_TAG) : keysBeforeDeadLettering());
    } else if (!keyIsQueue && !tagHeader().isBlank() && !keysBeforeDeadLettering().isEmpty()) {
      earlier.add(tagHeader());
      earlier.addAll(keysBeforeDeadLettering());
    }
    if (!earlier.isEmpty()) {
      properties.put(EARLIER_TAGS_PROPERTY, String.join("\n", earlier));
    }
  }

  /** The other routing keys that the message had when a queue dead-lettered it. */
  private Set<String> keysBeforeDeadLettering() {
    Set<String> keys = new TreeSet<>();
    for (Map<?, ?> death :
        DeadLetterRoute.toAmqpTables(headers.get(DeadLetterRoute.DEATHS_HEADER))) {
      if (death.get("routing-keys") instanceof List<?> all && !all.isEmpty()) {
        keys.add(
            RabbitMessageConverter.toText(all.getFirst())); // the others are from the header CC
      }
    }
    keys.remove(envelope.getRoutingKey());
    if (!keys.isEmpty() && tagHeader().isBlank() && cameToItsFirstQueueByName()) {
      keys.add(ANY_TAG);
    }
    return keys;
  }

  private boolean cameToItsFirstQueueByName() {
    Object exchange = headers.get("x-first-death-exchange");
    return exchange != null
        && RabbitMessageConverter.toText(exchange).equals(RabbitNames.DEFAULT_EXCHANGE);
  }

  private boolean isKeyAQueueName() {
    return envelope.getExchange().equals(RabbitNames.DEFAULT_EXCHANGE);
  }

  private boolean isStamped() {
    return headers.containsKey(StampCodec.HEADER);
  }

  private String tagHeader() {
    return RabbitMessageConverter.toText(headers.get(Message.TAG));
  }
}
