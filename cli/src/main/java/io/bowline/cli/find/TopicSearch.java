// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.find.MessageSearchState.Details;
import io.bowline.cli.find.MessageSearchState.Fit;
import io.bowline.cli.find.MessageSearchState.MessageLocation;
import io.bowline.cli.find.MessageSearchState.State;
import io.bowline.cli.topics.TailCommand;
import io.bowline.engine.Plural;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Stamp;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.TopicSpec;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The part of a search that reads the topic and the positions of its groups. */
final class TopicSearch {

  private final BrokerAdmin admin;
  private final MessageSearchState findings;
  private final String topic;
  private final Set<String> groups = new TreeSet<>();
  private final Map<String, Predicate<Origin>> unacknowledgedByGroup = new TreeMap<>();

  /** The messages that fit the search best, and of these the newest; the worst is first. */
  private final NavigableSet<MatchedMessage> newestMatches;

  private long matchCount;
  private long skippedCount;
  private boolean topicWasRead;

  /**
   * A message of the topic that matches the search.
   *
   * @param matchIndex counts the matches as they are read
   * @param corrected whether it is a replay whose body no longer has the searched text
   * @param source of its producer, which is the reading group for a replay
   * @param onlyForOneGroup whether it was replayed to one group only
   */
  private record MatchedMessage(
      long matchIndex,
      String id,
      Optional<String> key,
      Origin origin,
      Fit fit,
      boolean corrected,
      Details details,
      String source,
      boolean onlyForOneGroup,
      boolean onlyForOtherGroups,
      Set<String> headerIds) {}

  TopicSearch(BrokerAdmin admin, MessageSearchState findings) {
    this.admin = admin;
    this.findings = findings;
    this.topic = findings.request.topic();
    this.newestMatches =
        new TreeSet<>(Comparator.comparing(MatchedMessage::fit).thenComparing(oldestFirst()));
  }

  /**
   * Orders the messages of one key by lane first, since keys move to higher lanes when a topic
   * grows. Only timestamps can order those of different keys.
   */
  private Comparator<MatchedMessage> oldestFirst() {
    Comparator<MatchedMessage> byLane =
        Comparator.<MatchedMessage>comparingInt(copy -> copy.origin.lane())
            .thenComparing(MatchedMessage::matchIndex);
    SearchRequest.Criteria wanted = findings.request.criteria();
    return wanted.text() == null || wanted.requiredKey() != null
        ? byLane
        : Comparator.comparing(
                (MatchedMessage copy) ->
                    Objects.requireNonNullElse(copy.details.since(), Instant.MIN))
            .thenComparing(byLane);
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
      requireEmptyBacklog(admin, topic, group, () -> "");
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
  static void requireEmptyBacklog(
      BrokerAdmin admin, String topic, String group, Supplier<String> advice) {
    long messages = admin.backlog(topic, group).messages();
    if (messages > 0 || admin.holdsUncounted(topic, group)) {
      throw new IllegalStateException(
          "%s, which this broker shows only to members of group %s%s"
              .formatted(
                  messages > 0
                      ? Plural.of(messages, "message waits", "messages wait")
                      : "a running member may hold messages",
                  group,
                  advice.get()));
    }
  }

  /** Reads what the broker retains of the topic. */
  void readMessages(TimeLimitedTopicReader scan) {
    Optional<String> reader = unacknowledgedByGroup.keySet().stream().findFirst();
    String key = findings.request.allLanes() ? null : findings.request.criteria().requiredKey();
    topicWasRead =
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
                skipToNewest(cursor);
                scan.read(topic, cursor, this::recordIfMatching);
              }
              return true;
            });
    if (skippedCount > 0) {
      findings.recordUnchecked(
          String.format(Locale.ROOT, "up to %,d older messages of topic %s", skippedCount, topic),
          String.format(
              Locale.ROOT,
              "the search is limited to the newest %,d: %s",
              findings.request.newest(),
              findings.recordBound(SearchControl.Bound.RANGE)));
    }
    if (matchCount > findings.request.maxMatches()) {
      boolean ranked =
          newestMatches.stream().anyMatch(copy -> copy.fit != newestMatches.first().fit);
      findings.recordLimitExceeded("topic " + topic, ranked ? "best" : "newest");
    }
    newestMatches.stream().sorted(oldestFirst()).forEach(this::addMatchToFindings);
  }

  private void skipToNewest(BacklogCursor cursor) {
    long retained = cursor.size();
    if (retained > findings.request.newest()) {
      cursor.skipToNewest(findings.request.newest());
      skippedCount = retained - cursor.size();
    }
  }

  /** Whether the requested range of the topic was read to its end. */
  boolean wasTopicRead() {
    return topicWasRead;
  }

  /** The ids of the replays that a search by text finds only through their dead letters. */
  List<String> idsOfCorrectedReplays() {
    return newestMatches.stream()
        .filter(MatchedMessage::corrected)
        .map(MatchedMessage::id)
        .toList();
  }

  private void recordIfMatching(Received message) {
    Fit fit = findings.fit(message);
    if (fit != Fit.NONE) {
      newestMatches.add(
          new MatchedMessage(
              ++matchCount,
              message.id(),
              message.key(),
              message.origin(),
              fit,
              fit == Fit.FOUND_ELSEWHERE && !findings.hasText(message),
              findings.detailsOf(message, message.timestamp()),
              message.stamp().map(Stamp::source).orElse(""),
              message.headers().containsKey(DeadLetterHeaders.REPLAY_FOR),
              message.headers().containsKey(DeadLetterHeaders.REPLAY_NOT_FOR),
              MessageSearchState.otherRecordedIds(message)));
      if (matchCount > findings.request.maxMatches()) {
        newestMatches.pollFirst();
      }
    }
  }

  private void addMatchToFindings(MatchedMessage copy) {
    findings.addHeaderIds(copy.id, copy.headerIds);
    String where =
        "lane %d, position %s%s"
            .formatted(
                copy.origin.lane(),
                copy.origin.position(),
                copy.details.replays() > 0 ? ", a replay" : "");
    if (unacknowledgedByGroup.isEmpty()) {
      findings.add(
          new MessageLocation(
              State.STORED, copy.id, copy.key, null, null, where, "", copy.details));
    }
    unacknowledgedByGroup.forEach(
        (group, waits) -> {
          if (isReplayOf(group, copy) ? !copy.onlyForOtherGroups : !copy.onlyForOneGroup) {
            State state = waits.test(copy.origin) ? State.WAITING : State.ACKNOWLEDGED;
            findings.add(
                new MessageLocation(
                    state, copy.id, copy.key, group, null, where, "", copy.details));
          }
        });
  }

  private boolean isReplayOf(String group, MatchedMessage copy) {
    return findings.spellings.areSame(copy.source, TopicSpec.replayGroup(group));
  }

  /**
   * What became of a dead letter that its group no longer has. The broker does not record that, but
   * a replay leaves a copy in the topic, which is retained at least as long as the failed message.
   *
   * @param replays how often the failed message had been replayed
   */
  State stateOfRemovedLetter(String id, String group, int replays) {
    List<MatchedMessage> same = newestMatches.stream().filter(copy -> copy.id.equals(id)).toList();
    if (same.stream()
        .anyMatch(copy -> isReplayOf(group, copy) && copy.details.replays() == replays + 1)) {
      return State.REPLAYED;
    }
    return topicWasRead
            && skippedCount == 0
            && same.stream().anyMatch(copy -> copy.details.replays() == replays)
        ? State.DISCARDED
        : State.REPLAYED_OR_DISCARDED;
  }
}
