// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.audit.Fact;
import io.bowline.cli.find.BestMatches.Match;
import io.bowline.cli.find.MessageMatcher.Fit;
import io.bowline.cli.find.Place.State;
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
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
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

  private ReusedIds reusedIds = new ReusedIds();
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
    topicWasRead = read(part, null);
    if (skippedCount > 0 || time.since() != null || key != null) {
      findings.recordIncomplete(Evidence.EARLIER_MESSAGES);
    }
    reportSkipped(findings.request.newest());
    decideFatesOfRemovedLetters(topicWasRead && skippedCount == 0 && time.until() == null);
  }

  /**
   * Reads the topic again if the range of time, the limit or a correction may have hidden the
   * original or a replay of a message that was found.
   */
  void readLeftOutCopies() {
    decideFatesOfRemovedLetters(false);
    Set<String> ids = findIdsWithLeftOutCopies();
    if (topicWasRead
        && !ids.isEmpty()
        && (time.isBounded() || overflowed || findings.mayMissOtherBodies())) {
      decideFatesOfRemovedLetters(read("other copies in topic " + topic, ids) && skippedCount == 0);
      if (!findIdsWithLeftOutCopies().isEmpty()) {
        reportSkipped(newestOutsideOfRange(0));
      }
    }
  }

  private Set<String> findIdsWithLeftOutCopies() {
    Set<String> ids = findings.sentIds();
    ids.removeAll(findings.idsWith(Sighting::isOriginalInTopic));
    ids.addAll(findings.idsWith(one -> one.place().state() == State.REPLAYED_OR_DISCARDED));
    return ids;
  }

  /**
   * Adds the newest matches to the findings, and returns whether the topic was read.
   *
   * @param onlyIds the messages whose copies match at any time; null for those of the search
   */
  private boolean read(String part, @Nullable Set<String> onlyIds) {
    BestMatches matches = new BestMatches(oldestFirst(), true, findings.request.maxMatches());
    reusedIds = new ReusedIds();
    boolean isRead =
        findings
            .attempt(part, Set.of(), () -> feedsNoQueue || readIfBrowsable(matches, onlyIds))
            .orElse(false);
    if (isRead) {
      findings.recordChecked(part);
    }
    overflowed = matches.hasOverflowed();
    if (overflowed) {
      boolean ranked = matches.stream().map(Match::fit).distinct().count() > 1;
      findings.recordLimitExceeded("topic " + topic, ranked ? "best" : "newest");
    }
    matches.stream().forEach(this::addToFindings);
    return isRead;
  }

  /** Returns false if the broker has no cursor. Then each group's backlog was checked instead. */
  private boolean readIfBrowsable(BestMatches matches, @Nullable Set<String> onlyIds) {
    Set<String> readers = unacknowledgedByGroup.isEmpty() ? groups : unacknowledgedByGroup.keySet();
    try (BacklogCursor cursor = findings.reader.browse(admin, topic, readers).orElse(null)) {
      if (cursor == null && groups.isEmpty()) {
        throw new IllegalStateException("this broker needs a group to read it: give --group");
      }
      if (cursor == null) {
        return false;
      }
      cursor.rewind(key);
      if (onlyIds == null) {
        narrowToTime(cursor);
      }
      long newest = onlyIds == null ? findings.request.newest() : newestOutsideOfRange(0);
      long retained = cursor.size();
      if (retained > newest) {
        cursor.skipToNewest(newest);
      }
      skippedCount = retained - cursor.size();
      findings.reader.read(
          topic,
          cursor,
          message -> {
            if (onlyIds == null || onlyIds.contains(message.id())) {
              offerIfMatching(matches, message, cursor);
            }
          });
      return true;
    }
  }

  private void offerIfMatching(BestMatches matches, Received message, BacklogCursor cursor) {
    // Only the verdicts of groups need it.
    boolean reusesId = !unacknowledgedByGroup.isEmpty() && reusedIds.recordAndCheck(message);
    Fit fit = findings.fit(message);
    Instant at = fit == Fit.NONE ? null : cursor.storedAt(message).orElse(null);
    if (fit != Fit.NONE && findings.isInRange(message, at)) {
      matches.offer(
          message.origin(),
          fit,
          new Sighting(placeOf(message, reusesId), message, at),
          findings.request.matcher().contentOf(message, false),
          SearchFindings.otherRecordedIds(message));
    }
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
    // Without a rest, the cursor has not undone its end.
    if (rest <= 0 || rest > newestOutsideOfRange(inRange)) {
      cursor.narrowToTime(time.since(), time.until());
      findings.recordOptionalPart(
          "messages of topic %s that were stored after the range of time".formatted(topic),
          "their producers set the times, so a late one may belong to the range. To read them, "
              + findings.recordBound(SearchControl.Bound.REST));
    }
  }

  /** A range of time limits the reading, even where the request does not. */
  private long newestOutsideOfRange(long inRange) {
    long newest = findings.request.newest();
    return newest == Long.MAX_VALUE && time.isBounded()
        ? SearchRequest.DEFAULT_NEWEST
        : newest - inRange;
  }

  private void reportSkipped(long newest) {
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
    boolean isForOwner = !message.headers().containsKey(DeadLetterHeaders.REPLAY_NOT_FOR);
    boolean isForOthers = !message.headers().containsKey(DeadLetterHeaders.REPLAY_FOR);
    Set<String> skippedBy = new HashSet<>(groups);
    skippedBy.removeIf(group -> isCopyFor(group, copyFor) ? isForOwner : isForOthers);
    return new Place.Topic(
        message.origin(),
        stamp,
        DeadLetterHeaderReader.replayCount(message),
        reusesId,
        copyFor,
        Set.copyOf(skippedBy));
  }

  private boolean isCopyFor(String group, String copyFor) {
    return !copyFor.isEmpty() && findings.spellings.areSame(copyFor, group);
  }

  private void addToFindings(Match match) {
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
    findings.reviseLetters((one, letter) -> {
      if (letter.state() != State.REPLAYED_OR_DISCARDED) {
        return one;
      }
      State fate = letter.state();
      for (Place.Topic copy :
          findings
              .sightingsOf(one.id())
              .flatMap(same -> Stream.ofNullable(same.inTopic()))
              .toList()) {
        if (isCopyFor(letter.group(), copy.copyFor()) && copy.replays() == letter.replays() + 1) {
          return one.in(letter.in(State.REPLAYED));
        }
        fate = sawAllReplays && copy.replays() == letter.replays() ? State.DISCARDED : fate;
      }
      return one.in(letter.in(fate));
    });
  }
}
