// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.audit.Fact;
import io.bowline.cli.find.MessageMatcher.Fit;
import io.bowline.cli.find.Place.Fate;
import io.bowline.cli.topics.TailCommand;
import io.bowline.engine.Plural;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Stamp;
import io.bowline.message.engine.DeadLetterHeaderReader;
import io.bowline.message.engine.ReplayGroups;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.engine.UnroutedMessageCheck;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The part of a search that reads the topic and the positions of its groups. */
final class TopicSearch {
  private final BrokerAdmin admin;
  private final SearchFindings findings;
  private final String topic;
  private final Set<String> groups = new TreeSet<>();
  private final Map<String, Predicate<Origin>> unacknowledgedByGroup = new TreeMap<>();

  /** The messages that fit the search best, and of these the newest; the worst is first. */
  private final BestMatches<MatchedMessage> newestMatches;

  private final ReusedIds reusedIds = new ReusedIds();

  private long matchCount;
  private long skippedCount;
  private boolean topicWasRead;
  private boolean feedsNoQueue;

  /**
   * A message of the topic that matches the search.
   *
   * @param matchIndex counts the matches as they are read
   * @param reusesId whether an earlier message has its id and another body
   * @param source of its producer, which is the reading group for a replay
   * @param onlyForOneGroup whether it was replayed to one group only
   */
  private record MatchedMessage(
      long matchIndex,
      String id,
      Optional<String> key,
      Origin origin,
      Fit fit,
      @Nullable Instant storedAt,
      int replays,
      boolean reusesId,
      Supplier<Sighting.Content> content,
      String source,
      boolean onlyForOneGroup,
      boolean onlyForOtherGroups,
      Set<String> headerIds) {}

  TopicSearch(BrokerAdmin admin, SearchFindings findings) {
    this.admin = admin;
    this.findings = findings;
    this.topic = findings.request.topic();
    this.newestMatches =
        new BestMatches<>(
            Comparator.comparing(MatchedMessage::fit).thenComparing(oldestFirst()),
            findings.request.maxMatches());
  }

  /**
   * Orders the messages of one key by lane first, since keys move to higher lanes when a topic
   * grows. Only timestamps can order those of different keys.
   */
  private Comparator<MatchedMessage> oldestFirst() {
    Comparator<MatchedMessage> byLane =
        Comparator.<MatchedMessage>comparingInt(copy -> copy.origin.lane())
            .thenComparingLong(MatchedMessage::matchIndex);
    SearchRequest.Criteria wanted = findings.request.criteria();
    return wanted.requiredKey() != null || (wanted.text() == null && wanted.id() != null)
        ? byLane
        : Comparator.comparing(
                (MatchedMessage copy) -> Objects.requireNonNullElse(copy.storedAt, Instant.MIN))
            .thenComparing(byLane);
  }

  Set<String> groups() {
    return groups;
  }

  /** Whether the topic has no group, on a broker that stores messages only for groups. */
  boolean feedsNoQueue() {
    return feedsNoQueue;
  }

  /** Reads the positions of these groups, or of all that the broker lists. */
  void readPositions(List<String> namedGroups) {
    groups.addAll(namedGroups);
    if (namedGroups.isEmpty()) {
      findings.searchPart(
          "the list of groups",
          Set.of(),
          () -> {
            List<String> listed = admin.groups(topic);
            listed.stream().filter(group -> !TailCommand.isTailGroup(group)).forEach(groups::add);
            feedsNoQueue =
                listed.isEmpty()
                    && admin instanceof UnroutedMessageCheck broker
                    && broker.feedsOnlyGroups(topic);
          });
    }
    for (String group : groups) {
      findings.searchPart(
          "group " + group, Set.of(), () -> readPosition(group, !namedGroups.isEmpty()));
    }
  }

  private void readPosition(String group, boolean isNamedByUser) {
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
    Fact<Boolean> inService = admin.areQueuesInService(topic, group);
    if (inService.value().isEmpty()) {
      throw new IllegalStateException(
          "a queue without a leader would count as empty too, and %s: %s"
              .formatted(inService.why(), inService.remedy()));
    }
    if (!inService.value().get()) {
      throw new IllegalStateException(
          "a queue counts as empty, but may have no leader, or had messages a moment ago: search"
              + " again, and check the queues of group "
              + group);
    }
  }

  /** Reads what the broker retains of the topic. */
  void readMessages(TimeLimitedTopicReader scan) {
    String key = findings.request.allLanes() ? null : findings.request.criteria().requiredKey();
    TimeRange time = findings.request.criteria().time();
    String part =
        (key == null ? "topic " + topic : "the key's lanes of topic " + topic)
            + (time.isBounded() ? " " + time.describe() : "");
    topicWasRead =
        findings
            .attempt(part, Set.of(), () -> feedsNoQueue || readIfBrowsable(scan, key))
            .orElse(false);
    if (topicWasRead) {
      findings.recordChecked(part);
    }
    if (skippedCount > 0 || time.since() != null || key != null) {
      findings.recordIncomplete(Evidence.EARLIER_MESSAGES);
    }
    if (skippedCount > 0) {
      findings.recordUnchecked(
          String.format(Locale.ROOT, "up to %,d older messages of topic %s", skippedCount, topic),
          String.format(
              Locale.ROOT,
              "the search is limited to the newest %,d: %s",
              findings.request.newest(),
              findings.recordBound(SearchControl.Bound.RANGE)));
    }
    if (newestMatches.hasOverflowed()) {
      boolean ranked = newestMatches.stream().map(MatchedMessage::fit).distinct().count() > 1;
      findings.recordLimitExceeded("topic " + topic, ranked ? "best" : "newest");
    }
    newestMatches.stream().sorted(oldestFirst()).forEach(this::addMatchToFindings);
  }

  /** Returns false if the broker has no cursor. Then each group's backlog was checked instead. */
  private boolean readIfBrowsable(TimeLimitedTopicReader scan, @Nullable String key) {
    try (BacklogCursor cursor = openCursor().orElse(null)) {
      if (cursor == null && groups.isEmpty()) {
        throw new IllegalStateException("this broker needs a group to read it: give --group");
      }
      if (cursor == null) {
        return false;
      }
      cursor.rewind(key);
      narrowToTime(cursor, key);
      skipToNewest(cursor);
      scan.read(topic, cursor, message -> recordIfMatching(message, cursor));
      return true;
    }
  }

  /** Some brokers can be browsed only for a group, which may be one of another topic. */
  private Optional<BacklogCursor> openCursor() {
    Optional<String> reader = unacknowledgedByGroup.keySet().stream().findFirst();
    if (reader.isPresent()) {
      return admin.browse(topic, reader.get());
    }
    return admin
        .browse(topic)
        .or(() ->
            findings
                .control
                .anyGroup()
                .filter(other -> groups.isEmpty())
                .flatMap(other -> admin.browse(topic, other)));
  }

  /**
   * Where producers set the times, a message of the range may be stored after its end. So the rest
   * of the topic is read too, if it fits into the limit.
   */
  private void narrowToTime(BacklogCursor cursor, @Nullable String key) {
    TimeRange time = findings.request.criteria().time();
    if (!time.isBounded() || cursor.narrowToTime(time.since(), time.until())) {
      return;
    }
    long inRange = cursor.size();
    long newest = findings.request.newest();
    long maxRest = newest == Long.MAX_VALUE ? SearchRequest.DEFAULT_NEWEST : newest - inRange;
    cursor.rewind(key);
    cursor.narrowToTime(time.since(), null);
    long rest = cursor.size() - inRange;
    if (rest <= 0 || rest > maxRest) { // without a rest, the cursor has not undone its end
      cursor.narrowToTime(time.since(), time.until());
      findings.recordUnreadAfterRange();
    }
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

  private void recordIfMatching(Received message, BacklogCursor cursor) {
    // Only the verdicts of groups need it.
    boolean reusesId = !unacknowledgedByGroup.isEmpty() && reusedIds.recordAndCheck(message);
    Fit fit = findings.fit(message);
    Instant storedAt = fit == Fit.NONE ? null : cursor.storedAt(message).orElse(null);
    if (fit != Fit.NONE && findings.request.criteria().time().mayContain(storedAt)) {
      newestMatches.offer(
          new MatchedMessage(
              ++matchCount,
              message.id(),
              message.key(),
              message.origin(),
              fit,
              storedAt,
              DeadLetterHeaderReader.replayCount(message),
              reusesId,
              findings.request.matcher().contentOf(message),
              message.stamp().map(Stamp::source).orElse(""),
              message.headers().containsKey(DeadLetterHeaders.REPLAY_FOR),
              message.headers().containsKey(DeadLetterHeaders.REPLAY_NOT_FOR),
              SearchFindings.otherRecordedIds(message)));
    }
  }

  private void addMatchToFindings(MatchedMessage copy) {
    findings.addHeaderIds(copy.id, copy.headerIds);
    Place.Topic place =
        new Place.Topic(
            copy.origin.lane(),
            copy.origin.position(),
            copy.replays,
            copy.reusesId || reusedIds.isUsedInSeveralLanes(copy.id),
            ReplayGroups.ownerOf(copy.source).orElse(""));
    Sighting stored = new Sighting(place, copy.id, copy.key, copy.storedAt, copy.content.get());
    if (unacknowledgedByGroup.isEmpty()) {
      findings.add(stored);
    }
    unacknowledgedByGroup.forEach((group, waits) -> {
      if (isReplayOf(group, copy) ? !copy.onlyForOtherGroups : !copy.onlyForOneGroup) {
        findings.add(stored.in(new Place.Group(place, group, !waits.test(copy.origin))));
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
  Fate fateOfRemovedLetter(String id, String group, int replays) {
    List<MatchedMessage> same = newestMatches.stream().filter(copy -> copy.id.equals(id)).toList();
    if (same.stream().anyMatch(copy -> isReplayOf(group, copy) && copy.replays == replays + 1)) {
      return Fate.REPLAYED;
    }
    return topicWasRead
            && skippedCount == 0
            && findings.request.criteria().time().until() == null
            && same.stream().anyMatch(copy -> copy.replays == replays)
        ? Fate.DISCARDED
        : Fate.REPLAYED_OR_DISCARDED;
  }
}
