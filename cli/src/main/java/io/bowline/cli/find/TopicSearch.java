// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.audit.Fact;
import io.bowline.cli.find.BestMatches.Match;
import io.bowline.cli.find.MessageMatcher.Fit;
import io.bowline.cli.find.Place.State;
import io.bowline.cli.terminal.SkippedCheck;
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
import io.bowline.transport.engine.UnroutedMessageCheck;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The part of a search that reads the topic and the positions of its groups. */
final class TopicSearch {
  private final BrokerAdmin admin;
  private final SearchFindings findings;
  private final String topic;
  private final TimeRange time;

  /** The key whose lanes are read; null for all lanes. */
  private final @Nullable String key;

  private final Set<String> groups = new TreeSet<>();
  private final Map<String, Predicate<Origin>> unacknowledgedByGroup = new TreeMap<>();

  private boolean topicWasRead;
  private boolean overflowed;
  private boolean feedsNoQueue;

  /** How many older messages the last read has left out. */
  private long skippedCount;

  TopicSearch(BrokerAdmin admin, SearchFindings findings) {
    this.admin = admin;
    this.findings = findings;
    this.topic = findings.topic;
    this.key = findings.request.allLanes() ? null : findings.request.criteria().requiredKey();
    this.time = findings.request.criteria().time();
  }

  /**
   * Orders the messages of one key by lane first, since keys move to higher lanes when a topic
   * grows. Only timestamps can order those of different keys.
   */
  private Comparator<Match> oldestFirst() {
    Comparator<Match> byLane =
        Comparator.comparingInt(copy -> ((Place.Topic) copy.seen().place()).origin().lane());
    SearchRequest.Criteria wanted = findings.request.criteria();
    return wanted.requiredKey() != null || (wanted.text() == null && wanted.id() != null)
        ? byLane
        : BestMatches.OLDEST_FIRST.thenComparing(byLane);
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

  /** Finds the matches among what the broker retains of the topic. */
  void readMessages() {
    String part =
        (key == null ? "topic " + topic : "the key's lanes of topic " + topic)
            + (time.isBounded() ? " " + time.describe() : "");
    topicWasRead = read(part, this::narrowToTime, findings.request.newest(), findings::isInRange);
    if (skippedCount > 0 || time.since() != null || key != null) {
      findings.recordIncomplete(Evidence.EARLIER_MESSAGES);
    }
    decideFatesOfRemovedLetters(topicWasRead && skippedCount == 0 && time.until() == null);
  }

  /**
   * Reads the topic again if the range of time, the limit or a correction may have hidden the
   * original or a replay of a message that was found.
   */
  void readLeftOutCopies() {
    Set<String> ids = findings.sentIds();
    ids.removeAll(findings.idsWith(Sighting::isOriginalInTopic));
    if (time.until() != null) {
      ids.addAll(findings.idsWith(one -> one.place().state() == State.REPLAYED_OR_DISCARDED));
    }
    boolean isRead = false;
    if (topicWasRead
        && !ids.isEmpty()
        && (time.isBounded() || overflowed || findings.mayMissOtherBodies())) {
      long newest = time.isBounded() ? newestOutsideOfRange(0) : findings.request.newest();
      isRead =
          read(
              "other copies in topic " + topic,
              _ -> {},
              newest,
              (one, _) -> ids.contains(one.id()));
    }
    decideFatesOfRemovedLetters(isRead && skippedCount == 0);
  }

  /**
   * Adds the newest matches to the findings, and returns whether the topic was read. If the broker
   * has no cursor, each group's backlog was checked instead.
   */
  private boolean read(
      String part,
      Consumer<BacklogCursor> narrowing,
      long newest,
      BiPredicate<Received, @Nullable Instant> isWanted) {
    BestMatches matches = new BestMatches(oldestFirst(), true, findings.request.maxMatches());
    ReusedIds reusedIds = new ReusedIds();
    Supplier<Boolean> reading =
        () -> {
          try (BacklogCursor cursor = openCursor().orElse(null)) {
            if (cursor == null && groups.isEmpty()) {
              throw new IllegalStateException("this broker needs a group to read it: give --group");
            }
            if (cursor == null) {
              return false;
            }
            cursor.rewind(key);
            narrowing.accept(cursor);
            skipToNewest(cursor, newest);
            findings.reader.read(
                topic,
                cursor,
                message -> {
                  // Only the verdicts of groups need it.
                  boolean reusesId =
                      !unacknowledgedByGroup.isEmpty() && reusedIds.recordAndCheck(message);
                  Fit fit = findings.fit(message);
                  Instant at = fit == Fit.NONE ? null : cursor.storedAt(message).orElse(null);
                  if (fit != Fit.NONE && isWanted.test(message, at)) {
                    matches.offer(
                        message.origin(),
                        fit,
                        new Sighting(placeOf(message, reusesId), message, at),
                        findings.request.matcher().contentOf(message, false),
                        SearchFindings.otherRecordedIds(message));
                  }
                });
            return true;
          }
        };
    boolean isRead =
        findings.attempt(part, Set.of(), () -> feedsNoQueue || reading.get()).orElse(false);
    if (isRead) {
      findings.recordChecked(part);
    }
    overflowed = matches.hasOverflowed();
    if (overflowed) {
      boolean ranked = matches.stream().map(Match::fit).distinct().count() > 1;
      findings.recordLimitExceeded("topic " + topic, ranked ? "best" : "newest");
    }
    matches.stream().forEach(copy -> addToFindings(copy, reusedIds));
    return isRead;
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
  private void narrowToTime(BacklogCursor cursor) {
    if (!time.isBounded() || cursor.narrowToTime(time.since(), time.until())) {
      return;
    }
    long inRange = cursor.size();
    cursor.rewind(key);
    cursor.narrowToTime(time.since(), null);
    long rest = cursor.size() - inRange;
    if (rest <= 0
        || rest
            > newestOutsideOfRange(inRange)) { // without a rest, the cursor has not undone its end
      cursor.narrowToTime(time.since(), time.until());
      SkippedCheck part =
          new SkippedCheck(
              "messages of topic %s that were stored after the range of time".formatted(topic),
              "their producers set the times, so a late one may belong to the range. To read them, "
                  + findings.recordBound(SearchControl.Bound.REST));
      findings.recordOptionalPart(part, "Not read: " + part);
    }
  }

  /** A range of time limits the reading, even where the request does not. */
  private long newestOutsideOfRange(long inRange) {
    long newest = findings.request.newest();
    return newest == Long.MAX_VALUE ? SearchRequest.DEFAULT_NEWEST : newest - inRange;
  }

  private void skipToNewest(BacklogCursor cursor, long newest) {
    long retained = cursor.size();
    if (retained > newest) {
      cursor.skipToNewest(newest);
    }
    skippedCount = retained - cursor.size();
    if (skippedCount > 0) {
      findings.recordUnchecked(
          String.format(Locale.ROOT, "up to %,d older messages of topic %s", skippedCount, topic),
          String.format(
              Locale.ROOT,
              "the search is limited to the newest %,d: %s",
              newest,
              findings.recordBound(SearchControl.Bound.RANGE)));
    }
  }

  /** Whether the requested range of the topic was read to its end. */
  boolean wasTopicRead() {
    return topicWasRead;
  }

  private Place.Topic placeOf(Received message, boolean reusesId) {
    Stamp stamp = message.stamp().orElse(null);
    String copyFor = stamp == null ? "" : ReplayGroups.ownerOf(stamp.source()).orElse("");
    Set<String> skippedBy =
        groups.stream()
            .filter(group ->
                message
                    .headers()
                    .containsKey(
                        isCopyFor(group, copyFor)
                            ? DeadLetterHeaders.REPLAY_NOT_FOR
                            : DeadLetterHeaders.REPLAY_FOR))
            .collect(Collectors.toUnmodifiableSet());
    return new Place.Topic(
        message.origin(),
        stamp,
        DeadLetterHeaderReader.replayCount(message),
        reusesId,
        copyFor,
        skippedBy);
  }

  private boolean isCopyFor(String group, String copyFor) {
    return !copyFor.isEmpty() && findings.spellings.areSame(copyFor, group);
  }

  private void addToFindings(Match match, ReusedIds reusedIds) {
    Sighting stored = match.toSighting();
    Place.Topic read = (Place.Topic) stored.place();
    Place.Topic copy = reusedIds.isUsedInSeveralLanes(stored.id()) ? read.reusingId() : read;
    findings.addHeaderIds(stored.id(), match.headerIds());
    if (copy.skippedBy().containsAll(unacknowledgedByGroup.keySet())) {
      findings.addIfNew(stored.in(copy));
    }
    unacknowledgedByGroup.forEach((group, waits) -> {
      if (!copy.skippedBy().contains(group)) {
        State state = waits.test(copy.origin()) ? State.WAITING : State.ACKNOWLEDGED;
        findings.addIfNew(stored.in(new Place.Group(copy, group, state)));
      }
    });
  }

  /**
   * Decides what became of the dead letters that their groups no longer have. The broker does not
   * record that, but a replay leaves a copy in the topic, which is retained at least as long as the
   * failed message.
   *
   * @param sawAllReplays whether the topic was read to its end after the letters
   */
  private void decideFatesOfRemovedLetters(boolean sawAllReplays) {
    Map<String, List<Sighting>> byId = findings.sightingsById();
    findings.revise(one -> {
      if (!(one.place() instanceof Place.DeadLetter letter)
          || letter.state() != State.REPLAYED_OR_DISCARDED) {
        return one;
      }
      List<Place.Topic> copies =
          byId.getOrDefault(one.id(), List.of()).stream()
              .flatMap(same -> Stream.ofNullable(same.inTopic()))
              .toList();
      if (copies.stream()
          .anyMatch(copy ->
              isCopyFor(letter.group(), copy.copyFor())
                  && copy.replays() == letter.replays() + 1)) {
        return one.in(letter.in(State.REPLAYED));
      }
      return sawAllReplays && copies.stream().anyMatch(copy -> copy.replays() == letter.replays())
          ? one.in(letter.in(State.DISCARDED))
          : one;
    });
  }
}
