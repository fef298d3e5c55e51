// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.RawMessage;
import io.bowline.message.engine.ResentCopies;
import io.bowline.message.engine.StampCodec;
import io.bowline.rabbitmq.engine.names.QueueMapping;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.topology.ExchangeType;
import io.bowline.rabbitmq.engine.topology.GroupQueueProvisioner;
import io.bowline.rabbitmq.engine.topology.RabbitMessageConverter;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup.TopicLayout;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The keys by which an exchange routes a message. Bowline's own exchanges route by lane, with the
 * tag as a hidden key, and others by the tag.
 *
 * @param key the routing key
 * @param bccKeys further keys, for the header {@code BCC}, which the broker removes. They reach the
 *     queues of groups that are not bound by the tag
 * @param byTag whether the key is the tag
 * @param toQueue whether the key names a queue, for the default exchange
 * @param furtherHeaders what the route adds to the message besides {@code BCC}
 */
record PublishRoute(
    String key,
    List<String> bccKeys,
    boolean byTag,
    boolean toQueue,
    Map<String, Object> furtherHeaders) {

  PublishRoute(String key, List<String> bccKeys, boolean byTag) {
    this(key, bccKeys, byTag, false, Map.of());
  }

  static PublishRoute toQueue(String queue) {
    return new PublishRoute(queue, List.of(), false, true, Map.of());
  }

  /**
   * The route to a queue that is bound by its {@linkplain RabbitNames#replayRoutingKey own key}. It
   * spares every other queue whose bindings do not match all keys.
   */
  static PublishRoute byOwnKey(Outgoing message, TopicLayout topic, String queue) {
    String ownKey = RabbitNames.replayRoutingKey(queue);
    String sendersKey =
        message
            .raw()
            .map(raw -> raw.properties().get(RabbitMessageConverter.ROUTING_KEY))
            .orElse(message.tag());
    // The queue's key is hidden, because readers would take it for the tag. But the binding "*"
    // matches the number in its place, so it is shown where a header can name the sender's key.
    return topic.createdByBowline() || sendersKey == null
        ? new PublishRoute(RabbitNames.unboundRoutingKey(message.tag()), List.of(ownKey), false)
        : new PublishRoute(
            ownKey,
            List.of(),
            false,
            false,
            Map.of(RabbitMessageConverter.SENDERS_ROUTING_KEY_HEADER, sendersKey));
  }

  /** Returns a copy of this route with a further routing key for the {@code BCC} header. */
  PublishRoute withBccKey(String routingKey) {
    List<String> more = new ArrayList<>(bccKeys);
    more.add(routingKey);
    return new PublishRoute(key, more, byTag, toQueue, furtherHeaders);
  }

  PublishRoute withVerifiedReplayOwner(String owner) {
    Map<String, Object> header = Map.of(RabbitDeadLetterQueues.VERIFIED_REPLAY_QUEUE_HEADER, owner);
    return new PublishRoute(key, bccKeys, byTag, toQueue, header);
  }

  boolean hasKey(String routingKey) {
    return key.equals(routingKey) || bccKeys.contains(routingKey);
  }

  /** The headers that this route adds to the message. */
  Map<String, Object> headers() {
    if (bccKeys.isEmpty()) {
      return furtherHeaders;
    }
    Map<String, Object> all = new HashMap<>(furtherHeaders);
    all.put("BCC", bccKeys);
    return all;
  }

  String exchange(Outgoing message) {
    return toQueue ? RabbitNames.DEFAULT_EXCHANGE : message.topic();
  }

  /** Whether the route depends on the type of the exchange. */
  static boolean needsExchangeType(Outgoing message, TopicLayout topic) {
    return !topic.createdByBowline()
        && topic.queue() == null
        && tagOrOriginalRoutingKey(message) != null;
  }

  /**
   * Returns the message's tag or else, for a copy, the original's routing key, which may be a
   * queue's name. Null if there is neither.
   */
  private static @Nullable String tagOrOriginalRoutingKey(Outgoing message) {
    String tag = message.tag();
    return tag != null
        ? tag
        : message
            .raw()
            .map(raw -> raw.properties().get(RabbitMessageConverter.ROUTING_KEY))
            .filter(key -> !key.isBlank())
            .orElse(null);
  }

  /**
   * Returns {@code TOPIC/GROUP} for a replayed message whose original reached that group's
   * configured queue without passing the topic's exchange, and otherwise null. Such a replay goes
   * directly to the queue, since the exchange may have no route to it.
   */
  static @Nullable String namedQueueReplayKey(Outgoing message) {
    String place =
        message
            .raw()
            .map(raw -> raw.properties().get(RabbitMessageConverter.NAMED_QUEUE_PROPERTY))
            .orElse("");
    if (place.isEmpty() || !place.startsWith(message.topic() + "/")) {
      return null;
    }
    String replays = TopicSpec.replayGroup(place.substring(message.topic().length() + 1));
    return StampCodec.read(message.headers().getOrDefault(StampCodec.HEADER, ""))
            .filter(stamp -> stamp.source().equals(replays))
            .isPresent()
        ? place
        : null;
  }

  static PublishRoute of(
      Outgoing message, TopicLayout topic, @Nullable ExchangeType type, QueueMapping mapping) {
    String place = namedQueueReplayKey(message);
    String named = place == null ? null : mapping.queueOfPropertySuffix(place);
    String queue = named == null ? topic.queue() : named;
    return queue == null ? toExchange(message, topic, type) : toQueue(queue);
  }

  private static PublishRoute toExchange(
      Outgoing message, TopicLayout topic, @Nullable ExchangeType type) {
    String lane = RabbitNames.routingKey(message.lane());
    if (ResentCopies.isResentCopy(message.headers())) {
      // Other applications may have bound queues by the tag, and the copy is for one group.
      return new PublishRoute(lane, List.of(), false);
    }
    Map<String, String> original = message.raw().map(RawMessage::properties).orElse(Map.of());
    boolean returns = message.topic().equals(original.get(RabbitMessageConverter.EXCHANGE));
    String earlierKey = original.get(RabbitMessageConverter.ROUTING_KEY);
    if (returns && earlierKey != null && !message.copiesTagHeader()) {
      // A copy of another client's message that returns to its original exchange is routed as
      // the original was.
      boolean replaysToQueue =
          topic.createdByBowline()
              && RabbitMessageConverter.isRoutingKeyAQueueName(original)
              && message.headers().containsKey(DeadLetterHeaders.REPLAY_RUN);
      return replaysToQueue ? toQueue(earlierKey) : new PublishRoute(earlierKey, List.of(), false);
    }
    String tag = tagOrOriginalRoutingKey(message);
    if (topic.createdByBowline()) {
      // Other applications may have bound queues by the tag. A replay omits the tag, since they
      // have already received the message.
      return tag == null
              || tagRefusalReason(tag, topic) != null
              || message.headers().containsKey(DeadLetterHeaders.REPLAY_RUN)
          ? new PublishRoute(lane, List.of(), false)
          : new PublishRoute(lane, List.of(tag), false);
    }
    if (tag == null || (message.copiesTagHeader() && tagRefusalReason(tag, topic) != null)) {
      return new PublishRoute(lane, List.of(), false);
    }
    List<String> hidden = new ArrayList<>();
    if (topic.lanes() == 1 && (type == ExchangeType.DIRECT || type == ExchangeType.UNREAD)) {
      hidden.add(
          // On a direct exchange "#" is a plain key, by which the groups' queues are bound.
          GroupQueueProvisioner.MATCH_ALL_KEY);
    }
    // Earlier versions routed copies by their lane, and queues may be bound for that.
    boolean copy = message.copiesTagHeader() || !original.isEmpty();
    if (topic.lanes() > 1 || (copy && !returns)) {
      hidden.add(lane);
    }
    return new PublishRoute(tag, hidden, true);
  }

  /** The reason why this route cannot be used, or null if it can. */
  @Nullable String refusalReason(TopicLayout topic) {
    return byTag ? tagRefusalReason(key, topic) : null;
  }

  private static @Nullable String tagRefusalReason(String tag, TopicLayout topic) {
    if (!RabbitNames.isShortEnough(tag)) {
      return "has a tag of %d bytes, and a routing key has at most %d"
          .formatted(RabbitNames.utf8Length(tag), RabbitNames.MAX_NAME_BYTES);
    }
    boolean isLane =
        topic.lanes() > 1
            && tag.matches("0|[1-9]\\d{0,3}")
            && Integer.parseInt(tag) < topic.lanes();
    return isLane ? "has the tag " + tag + ", which is the routing key of a lane" : null;
  }
}
