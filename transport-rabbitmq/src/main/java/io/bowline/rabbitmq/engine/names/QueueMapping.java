// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.names;

import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The existing queues that an address names: {@code queue.TOPIC=QUEUE} for sending, and {@code
 * queue.TOPIC/GROUP=QUEUE} for consuming. Each group must be named, since a second one, such as
 * that of a tool, would take the messages of the first. Entries are never changed or removed.
 * Thread-safe.
 */
public final class QueueMapping {
  public static final String PROPERTY_PREFIX = "queue.";

  /**
   * The names of the queues, each under its property's name without the prefix: {@code TOPIC} or
   * {@code TOPIC/GROUP}.
   */
  private final Map<String, String> queuesByPropertySuffix = new ConcurrentHashMap<>();

  private final Set<String> propertySuffixesFromAddress;

  /**
   * Reads the properties with the prefix.
   *
   * @throws TransportException REFUSED if one lacks a name
   */
  public QueueMapping(Map<String, String> properties) {
    properties.forEach((name, queue) -> {
      if (name.startsWith(PROPERTY_PREFIX)) {
        queuesByPropertySuffix.put(toValidPropertySuffix(name, queue), queue);
      }
    });
    propertySuffixesFromAddress = Set.copyOf(queuesByPropertySuffix.keySet());
  }

  /**
   * Maps a group of a topic to an existing queue, from which it then consumes.
   *
   * @throws TransportException REFUSED if the name is invalid, or the group is mapped to another
   *     queue
   */
  public void add(String topic, String group, String queue) {
    String other =
        queuesByPropertySuffix.putIfAbsent(
            toValidPropertySuffix(PROPERTY_PREFIX + topic + "/" + group, queue), queue);
    if (other != null && !other.equals(queue)) {
      throw new TransportException(
          Verdict.REFUSED,
          "Group '%s' of topic '%s' cannot read the queue '%s', since it reads '%s': use a group for each queue"
              .formatted(group, topic, queue, other));
    }
  }

  /**
   * Whether a group's messages keep their ids unchanged when they were first sent to another
   * exchange. That holds if the group's queue was named in code. For a queue named in the address
   * the ids get a suffix, as released versions have stored them.
   */
  public boolean keepsOriginalMessageIds(String topic, String group) {
    String place = topic + "/" + group;
    return queuesByPropertySuffix.containsKey(place)
        && !propertySuffixesFromAddress.contains(place);
  }

  private static String toValidPropertySuffix(String property, String queue) {
    String place = property.substring(PROPERTY_PREFIX.length());
    if (place.isBlank()
        || place.endsWith("/")
        || queue.isBlank()
        || !RabbitNames.isShortEnough(queue)) {
      throw new TransportException(
          Verdict.REFUSED,
          ("Cannot name a queue of RabbitMQ: write '%s' as queue.TOPIC=QUEUE or"
                  + " queue.TOPIC/GROUP=QUEUE, with a queue name of 1 to %d bytes")
              .formatted(property, RabbitNames.MAX_NAME_BYTES));
    }
    return place;
  }

  /** The queue that receives what is sent to a topic; empty if the topic is an exchange. */
  public Optional<String> queueOfTopic(String topic) {
    return Optional.ofNullable(queuesByPropertySuffix.get(topic));
  }

  /**
   * The queue that a group consumes; empty if it has queues of its own.
   *
   * @throws TransportException REFUSED if it can have none, because the topic is a queue
   */
  public Optional<String> queueOfGroup(String topic, String group) {
    String queue = queuesByPropertySuffix.get(topic + "/" + group);
    if (queue == null && queuesByPropertySuffix.containsKey(topic)) {
      throw new TransportException(
          Verdict.REFUSED,
          ("Topic '%s' is the queue '%s', which serves only one group. If that is '%s', add"
                  + " queue.%1$s/%3$s=%2$s to the address")
              .formatted(topic, queuesByPropertySuffix.get(topic), group));
    }
    return Optional.ofNullable(queue);
  }

  /**
   * Returns the queue that is configured for {@code TOPIC} or {@code TOPIC/GROUP}, or null if there
   * is none.
   */
  public @Nullable String queueOfPropertySuffix(String propertySuffix) {
    return queuesByPropertySuffix.get(propertySuffix);
  }

  /** The properties that may be meant for this group: those with its name, or its topic's. */
  public List<String> similarProperties(String topic, String group) {
    return queuesByPropertySuffix.keySet().stream()
        .filter(place -> place.startsWith(topic + "/") || place.endsWith("/" + group))
        .map(place -> PROPERTY_PREFIX + place)
        .sorted()
        .toList();
  }

  /** The group that consumes a queue for a topic; empty if none is named. */
  public Optional<String> groupOf(String topic, String queue) {
    String start = topic + "/";
    return queuesByPropertySuffix.entrySet().stream()
        .filter(one -> one.getKey().startsWith(start) && one.getValue().equals(queue))
        .map(one -> one.getKey().substring(start.length()))
        .findAny();
  }

  /** Whether a queue is named for a topic, or for one of its groups. */
  public boolean isMappedToTopic(String topic, String queue) {
    return queue.equals(queuesByPropertySuffix.get(topic)) || groupOf(topic, queue).isPresent();
  }

  /** The queues that are named for a topic or for one of its groups. */
  public Set<String> queuesMappedToTopic(String topic) {
    return queuesByPropertySuffix.values().stream()
        .filter(queue -> isMappedToTopic(topic, queue))
        .collect(Collectors.toSet());
  }
}
