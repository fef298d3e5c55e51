// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.find.TopicFingerprint;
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

  /** What each topic had when it was last searched to its end. */
  private final Map<String, Contents> lastContentsByTopic =
      new BoundedMap<>(ConsoleTopology.MAX_ENTRIES);

  private final Set<ConsoleTopicGroup> foundGroups = new TreeSet<>(ConsoleTopicGroup.BY_NAMES);
  private final Map<ConsoleTopicGroup, Boolean> browsableByGroup = new ConcurrentHashMap<>();

  /**
   * The groups with their dead-letter topics, and why some may be missing.
   *
   * @param contentsByTopic of each topic that was read to its end
   */
  record Result(
      List<ConsoleTopicGroup> groups,
      List<String> omissions,
      Map<String, Contents> contentsByTopic) {}

  /**
   * What a topic had when it was read.
   *
   * @param origins the topics of its dead letters
   */
  record Contents(TopicFingerprint fingerprint, Set<String> origins) {}

  DeadLetterGroupFinder(LazyBrokerConnection broker, List<String> namedDeadLetterTopics) {
    this.broker = broker;
    this.namedDeadLetterTopics = namedDeadLetterTopics;
  }

  synchronized Result findGroupsWithDeadLetters(ConsoleTopology topology) {
    BrokerAdmin admin = broker.admin();
    List<String> omissions = new ArrayList<>();
    long end = System.nanoTime() + SEARCH_TIMEOUT.toNanos();
    foundGroups.removeIf(group -> !topology.topics().contains(group.topic()));
    Map<String, Contents> contents = new HashMap<>();
    for (String topic : topology.topics()) {
      if (!nonDeadLetterTopics.containsKey(topic) && !trySearchTopic(admin, topic, end)) {
        omissions.add(
            "Topic %s was not searched to its end: open a missing group by name.".formatted(topic));
      } else if (lastContentsByTopic.containsKey(topic)) {
        contents.put(topic, lastContentsByTopic.get(topic));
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
    return new Result(groups, omissions, contents);
  }

  private boolean trySearchTopic(BrokerAdmin admin, String topic, long deadlineNanos) {
    try (BacklogCursor cursor = admin.browse(topic).orElse(null)) {
      Contents before = lastContentsByTopic.get(topic);
      if (cursor == null || (before != null && before.fingerprint.matches(cursor))) {
        return true;
      }
      Contents now = new Contents(new TopicFingerprint(cursor), new TreeSet<>());
      End read =
          BacklogCursorReader.read(
              cursor,
              () -> System.nanoTime() - deadlineNanos > 0,
              groupCollector(topic, now),
              _ -> {});
      if (read == End.LIMIT) {
        nonDeadLetterTopics.put(topic, true);
        lastContentsByTopic.remove(topic);
      } else if (read == End.DONE) {
        lastContentsByTopic.put(topic, now);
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
  private Predicate<Delivery> groupCollector(String topic, Contents contents) {
    AtomicBoolean letters = new AtomicBoolean(namedDeadLetterTopics.contains(topic));
    return record -> {
      Received message = record.asReceived();
      contents.fingerprint.add(message);
      if (Watermark.is(message)) {
        // Skips watermarks, and also the marker of a settled dead letter, which names a group
        // that does not exist.
        return true;
      }
      String group = record.headers().get(DeadLetterHeaders.GROUP);
      String origin = record.headers().getOrDefault(DeadLetterHeaders.TOPIC, "");
      if (!origin.isBlank() && contents.origins.size() <= ConsoleTopology.MAX_ENTRIES) {
        contents.origins.add(origin);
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
