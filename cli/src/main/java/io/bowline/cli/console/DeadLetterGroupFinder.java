// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.engine.BoundedMap;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.Watermark;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport.End;
import io.bowline.replay.engine.BacklogCursorReader;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Delivery;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

/**
 * Finds the groups with dead letters by reading topics. That is needed where the replay group
 * exists only after the first replay, as on Kafka. It joins no group, and reads nothing on brokers
 * that deliver only to members. Thread-safe.
 */
final class DeadLetterGroupFinder {

  /** The longest search: 30 s. The next one continues with the topics that are left. */
  private static final Duration SEARCH_TIMEOUT = Duration.ofSeconds(30);

  private final LazyBrokerConnection broker;
  private final List<String> namedDeadLetterTopics;

  /**
   * The topics whose first message is not a dead letter, and which are therefore not searched
   * again.
   */
  private final Map<String, Boolean> nonDeadLetterTopics =
      new BoundedMap<>(ConsoleTopology.MAX_ENTRIES);

  /** The size and the oldest messages that each topic had when it was last searched to its end. */
  private final Map<String, TopicFingerprint> lastFingerprintsByTopic =
      new BoundedMap<>(ConsoleTopology.MAX_ENTRIES);

  private final Set<ConsoleTopicGroup> foundGroups = new TreeSet<>(ConsoleTopicGroup.BY_NAMES);
  private final Map<ConsoleTopicGroup, Boolean> browsableByGroup = new ConcurrentHashMap<>();

  /**
   * The groups with their dead-letter topics, and why some may be missing.
   *
   * @param originsByTopic for each topic that was read to its end, the topics of its dead letters
   */
  record Result(
      List<ConsoleTopicGroup> groups,
      List<String> omissions,
      Map<String, Set<String>> originsByTopic) {}

  /** The size of a topic, the oldest message of each lane, and the topics of its dead letters. */
  private record TopicFingerprint(
      long size, Map<Integer, Received.Origin> oldestByLane, Set<String> origins) {
    /**
     * Whether the topic still has the recorded size and oldest messages. An equal size shows that
     * no message was added only if none was removed.
     */
    boolean isUnchanged(BacklogCursor cursor) {
      try {
        return size == cursor.size()
            && oldestByLane.values().stream().allMatch(cursor.unacknowledged());
      } catch (TransportException withoutPositions) {
        return false;
      }
    }
  }

  DeadLetterGroupFinder(LazyBrokerConnection broker, List<String> namedDeadLetterTopics) {
    this.broker = broker;
    this.namedDeadLetterTopics = namedDeadLetterTopics;
  }

  synchronized Result findGroupsWithDeadLetters(ConsoleTopology topology) {
    BrokerAdmin admin = broker.admin();
    List<String> omissions = new ArrayList<>();
    long end = System.nanoTime() + SEARCH_TIMEOUT.toNanos();
    foundGroups.removeIf(group -> !topology.topics().contains(group.topic()));
    Map<String, Set<String>> origins = new HashMap<>();
    for (String topic : topology.topics()) {
      if (!nonDeadLetterTopics.containsKey(topic) && !trySearchTopic(admin, topic, end)) {
        omissions.add(
            "Topic %s was not searched to its end: open a missing group by name.".formatted(topic));
      } else if (lastFingerprintsByTopic.containsKey(topic)) {
        origins.put(topic, lastFingerprintsByTopic.get(topic).origins);
      }
    }
    Set<ConsoleTopicGroup> all = new TreeSet<>(ConsoleTopicGroup.BY_NAMES);
    all.addAll(foundGroups);
    all.addAll(topology.deadLetterGroups());
    List<ConsoleTopicGroup> groups =
        ConsoleTopology.truncateToLimit(all, "groups with dead letters", omissions);
    browsableByGroup.keySet().retainAll(groups);
    groups.stream()
        .filter(group -> !canReadWithoutDelivery(group))
        .forEach(group -> probeBrowsability(admin, group));
    return new Result(groups, omissions, origins);
  }

  private boolean trySearchTopic(BrokerAdmin admin, String topic, long deadlineNanos) {
    try (BacklogCursor cursor = admin.browse(topic).orElse(null)) {
      TopicFingerprint before = lastFingerprintsByTopic.get(topic);
      if (cursor == null || (before != null && before.isUnchanged(cursor))) {
        return true;
      }
      TopicFingerprint now = new TopicFingerprint(cursor.size(), new HashMap<>(), new TreeSet<>());
      End read =
          BacklogCursorReader.read(
              cursor,
              () -> System.nanoTime() - deadlineNanos > 0,
              groupCollector(topic, now),
              done -> {});
      if (read == End.LIMIT) {
        nonDeadLetterTopics.put(topic, true);
        lastFingerprintsByTopic.remove(topic);
      } else if (read == End.DONE) {
        lastFingerprintsByTopic.put(topic, now);
      }
      return read != End.TIMEOUT;
    } catch (RuntimeException failure) {
      if (LazyBrokerConnection.isRefusal(failure)) {
        return false;
      }
      throw failure;
    }
  }

  /**
   * Returns a visitor that records the group of each dead letter, and stops the read if the topic
   * turns out to be an ordinary one.
   */
  private Predicate<Delivery> groupCollector(String topic, TopicFingerprint fingerprint) {
    AtomicBoolean letters = new AtomicBoolean(namedDeadLetterTopics.contains(topic));
    return record -> {
      Received message = record.asReceived();
      fingerprint.oldestByLane.putIfAbsent(record.lane(), message.origin());
      if (Watermark.is(message)) {
        // Skips watermarks, and also the marker of a settled dead letter, which names a group
        // that does not exist.
        return true;
      }
      String group = record.headers().get(DeadLetterHeaders.GROUP);
      String origin = record.headers().getOrDefault(DeadLetterHeaders.TOPIC, "");
      if (!origin.isBlank() && fingerprint.origins.size() <= ConsoleTopology.MAX_ENTRIES) {
        fingerprint.origins.add(origin);
      }
      if (group != null) {
        letters.set(true);
        if (!group.isBlank() && foundGroups.size() <= ConsoleTopology.MAX_ENTRIES) {
          foundGroups.add(new ConsoleTopicGroup(topic, group));
        }
      }
      return letters.get();
    };
  }

  private void probeBrowsability(BrokerAdmin admin, ConsoleTopicGroup group) {
    try (BacklogCursor cursor =
        admin.browse(group.topic(), ReplayBuilder.reader(group.groupName())).orElse(null)) {
      browsableByGroup.put(group, cursor != null);
    } catch (RuntimeException failure) {
      if (!LazyBrokerConnection.isRefusal(failure)) {
        throw failure;
      }
    }
  }

  /** Whether it is known that reading these dead letters does not count as their delivery. */
  boolean canReadWithoutDelivery(ConsoleTopicGroup group) {
    return browsableByGroup.getOrDefault(group, false);
  }
}
