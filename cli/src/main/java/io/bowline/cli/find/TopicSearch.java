// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.find.MessageSearchState.MessageLocation;
import io.bowline.cli.find.MessageSearchState.State;
import io.bowline.cli.topics.TailCommand;
import io.bowline.engine.Plural;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Stamp;
import io.bowline.message.engine.DeadLetterHeaderReader;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.TopicSpec;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/** The part of {@code bowline find} that reads the topic and the positions of its groups. */
final class TopicSearch {

  private final BrokerAdmin admin;
  private final MessageSearchState findings;
  private final String topic;
  private final Set<String> groups = new TreeSet<>();
  private final Map<String, Predicate<Origin>> unacknowledgedByGroup = new TreeMap<>();

  /**
   * The newest messages that match the search. They are sorted by lane first, since keys move to
   * higher lanes when a topic grows.
   */
  private final NavigableSet<MatchedMessage> newestMatches =
      new TreeSet<>(
          Comparator.<MatchedMessage>comparingInt(copy -> copy.origin.lane())
              .thenComparing(MatchedMessage::matchIndex));

  private long matchCount;
  private boolean topicFullyRead;

  /**
   * A message of the topic that matches the search, kept without its body.
   *
   * @param matchIndex counts the matches as they are read
   * @param replays how often it was replayed
   * @param source of its producer, which is the reading group for a replay
   * @param onlyForOneGroup whether it was replayed to one group only
   */
  private record MatchedMessage(
      long matchIndex,
      String id,
      Optional<String> key,
      Origin origin,
      int replays,
      String source,
      boolean onlyForOneGroup,
      boolean onlyForOtherGroups,
      Set<String> headerIds) {
    boolean isReplayOf(String group) {
      return source.equals(TopicSpec.replayGroup(group));
    }
  }

  TopicSearch(BrokerAdmin admin, MessageSearchState findings) {
    this.admin = admin;
    this.findings = findings;
    this.topic = findings.searchedTopic;
  }

  Set<String> groups() {
    return groups;
  }

  /** Reads the positions of these groups, or of all that the broker lists. */
  void readPositions(List<String> namedGroups) {
    groups.addAll(namedGroups);
    if (namedGroups.isEmpty()) {
      findings.trySearchPart(
          "the list of groups",
          () -> {
            admin.groups(topic).stream()
                .filter(group -> !TailCommand.isTailGroup(group))
                .forEach(groups::add);
            return true;
          });
    }
    for (String group : groups) {
      findings.trySearchPart("group " + group, () -> readPosition(group, !namedGroups.isEmpty()));
    }
  }

  private boolean readPosition(String group, boolean isNamedByUser) {
    if (isNamedByUser && !admin.knowsGroup(topic, group)) {
      throw new IllegalStateException("the broker does not know it: check the name");
    }
    Optional<BacklogCursor> opened = admin.browse(topic, group);
    if (opened.isEmpty()) {
      requireEmptyBacklog(admin, topic, group, "");
    } else {
      try (BacklogCursor cursor = opened.get()) {
        unacknowledgedByGroup.put(group, cursor.unacknowledged());
        cursor.losses().forEach(loss -> findings.recordLoss(topic, group, loss));
      }
    }
    return true;
  }

  /**
   * Fails unless the group's backlog is empty. On a broker that cannot be browsed, nothing else
   * shows that the wanted message does not wait for the group.
   */
  static void requireEmptyBacklog(BrokerAdmin admin, String topic, String group, String advice) {
    long messages = admin.backlog(topic, group).messages();
    if (messages > 0 || admin.holdsUncounted(topic, group)) {
      throw new IllegalStateException(
          "%s, which this broker shows only to members of group %s%s"
              .formatted(
                  messages > 0
                      ? Plural.of(messages, "message waits", "messages wait")
                      : "a running member may hold messages",
                  group,
                  advice));
    }
  }

  /** Reads what the broker retains of the topic. */
  void readMessages(TimeLimitedTopicReader scan, boolean allLanes) {
    Optional<String> reader = unacknowledgedByGroup.keySet().stream().findFirst();
    String key = allLanes ? null : findings.searchedKey;
    topicFullyRead =
        findings.trySearchPart(
            key == null ? "topic " + topic : "the key's lanes of topic " + topic,
            () -> {
              Optional<BacklogCursor> opened =
                  reader.isPresent() ? admin.browse(topic, reader.get()) : admin.browse(topic);
              if (opened.isEmpty() && groups.isEmpty()) {
                throw new IllegalStateException(
                    "this broker needs a group to read it: give --group");
              }
              if (opened.isEmpty()) {
                return false; // without a cursor, each group's backlog was checked instead
              }
              try (BacklogCursor cursor = opened.get()) {
                cursor.rewind(key);
                scan.read(topic, cursor, this::recordIfMatching);
              }
              return true;
            });
    if (matchCount > findings.maxMatchesPerLocation) {
      findings.recordLimitExceeded("topic " + topic, "newest");
    }
    newestMatches.forEach(this::addMatchToFindings);
  }

  /** Whether all messages that the topic retains were read. */
  boolean isTopicFullyRead() {
    return topicFullyRead;
  }

  private void recordIfMatching(Received message) {
    if (findings.matches(message)) {
      newestMatches.add(
          new MatchedMessage(
              ++matchCount,
              message.id(),
              message.key(),
              message.origin(),
              DeadLetterHeaderReader.replayCount(message),
              message.stamp().map(Stamp::source).orElse(""),
              message.headers().containsKey(DeadLetterHeaders.REPLAY_FOR),
              message.headers().containsKey(DeadLetterHeaders.REPLAY_NOT_FOR),
              MessageSearchState.candidateIdsFromHeaders(message)));
      if (matchCount > findings.maxMatchesPerLocation) {
        newestMatches.pollFirst();
      }
    }
  }

  private void addMatchToFindings(MatchedMessage copy) {
    findings.addHeaderIds(copy.id, copy.headerIds);
    String where =
        "lane %d, position %s%s"
            .formatted(
                copy.origin.lane(), copy.origin.position(), copy.replays > 0 ? ", a replay" : "");
    if (unacknowledgedByGroup.isEmpty()) {
      findings.add(new MessageLocation(State.STORED, copy.id, copy.key, null, null, where, ""));
    }
    unacknowledgedByGroup.forEach(
        (group, waits) -> {
          if (copy.isReplayOf(group) ? !copy.onlyForOtherGroups : !copy.onlyForOneGroup) {
            State state = waits.test(copy.origin) ? State.WAITING : State.ACKNOWLEDGED;
            findings.add(new MessageLocation(state, copy.id, copy.key, group, null, where, ""));
          }
        });
  }

  /**
   * What became of a dead letter that its group no longer has. The broker does not record that, but
   * a replay leaves a copy in the topic, which is retained at least as long as the failed message.
   *
   * @param replays how often the failed message had been replayed
   */
  State stateOfRemovedLetter(String id, String group, int replays) {
    List<MatchedMessage> same = newestMatches.stream().filter(copy -> copy.id.equals(id)).toList();
    if (same.stream().anyMatch(copy -> copy.isReplayOf(group) && copy.replays == replays + 1)) {
      return State.REPLAYED;
    }
    return topicFullyRead && same.stream().anyMatch(copy -> copy.replays == replays)
        ? State.DISCARDED
        : State.REPLAYED_OR_DISCARDED;
  }
}
