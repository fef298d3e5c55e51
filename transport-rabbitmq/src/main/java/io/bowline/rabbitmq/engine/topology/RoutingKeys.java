// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import com.rabbitmq.client.Envelope;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.StampCodec;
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
record RoutingKeys(Envelope envelope, Map<String, Object> headers) {
  /** The property that core prefers to the routing key. It is blank if that key is no tag. */
  static final String TAG = "tag";

  /** The property with the tags that a moved message may have had, one on each line. */
  static final String EARLIER_TAGS = "earlier-tags";

  /** An entry among the earlier tags which says that the message may have had any tag. */
  private static final String UNKNOWN = "#";

  private static final Pattern LANE = Pattern.compile("0|[1-9]\\d{0,3}");

  /** False for a key that Bowline chose: a lane of this or another topic, or a replay's queue. */
  boolean isSendersChoice(int lane) {
    String key = envelope.getRoutingKey();
    if (key.equals(RabbitNames.routingKey(lane))) {
      return false;
    }
    if (namesQueue()) {
      return !headers.containsKey(DeadLetterHeaders.REPLAY_RUN);
    }
    return !isStamped() || !LANE.matcher(key).matches() || key.equals(tagHeader());
  }

  /** Adds {@link #TAG} and {@link #EARLIER_TAGS} to properties that have the original's key. */
  void addDoubts(Map<String, String> properties) {
    boolean keyIsQueue =
        namesQueue() && envelope.getRoutingKey().equals(properties.get(RabbitMessages.ROUTING_KEY));
    if (keyIsQueue) {
      properties.put(TAG, "");
    }
    Set<String> earlier = new TreeSet<>(properties.getOrDefault(EARLIER_TAGS, "").lines().toList());
    // A dead letter has a stamp too, even if another client sent its original.
    boolean sentByBowline = isStamped() && !headers.containsKey(DeadLetterHeaders.TOPIC);
    if (tagHeader().isBlank() && !sentByBowline) {
      earlier.addAll(keyIsQueue ? List.of(UNKNOWN) : keysAtDeaths());
    } else if (!keyIsQueue && !tagHeader().isBlank() && !keysAtDeaths().isEmpty()) {
      earlier.add(tagHeader());
      earlier.addAll(keysAtDeaths());
    }
    if (!earlier.isEmpty()) {
      properties.put(EARLIER_TAGS, String.join("\n", earlier));
    }
  }

  /** The other routing keys that the message had when a queue dead-lettered it. */
  private Set<String> keysAtDeaths() {
    Set<String> keys = new TreeSet<>();
    for (Map<?, ?> death : DeadLetterRoute.tables(headers.get(DeadLetterRoute.DEATHS))) {
      if (death.get("routing-keys") instanceof List<?> all && !all.isEmpty()) {
        keys.add(RabbitMessages.shown(all.get(0))); // the others are from the header CC
      }
    }
    keys.remove(envelope.getRoutingKey());
    if (!keys.isEmpty() && tagHeader().isBlank() && cameToItsFirstQueueByName()) {
      keys.add(UNKNOWN);
    }
    return keys;
  }

  private boolean cameToItsFirstQueueByName() {
    Object exchange = headers.get("x-first-death-exchange");
    return exchange != null && RabbitMessages.shown(exchange).equals(RabbitNames.DEFAULT_EXCHANGE);
  }

  private boolean namesQueue() {
    return envelope.getExchange().equals(RabbitNames.DEFAULT_EXCHANGE);
  }

  private boolean isStamped() {
    return headers.containsKey(StampCodec.HEADER);
  }

  private String tagHeader() {
    return RabbitMessages.shown(headers.get(Message.TAG));
  }
}
