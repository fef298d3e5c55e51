// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.Bowline;
import io.bowline.cli.find.MessageSearchState.Fit;
import io.bowline.cli.find.MessageSearchState.MessageLocation;
import io.bowline.cli.find.MessageSearchState.State;
import io.bowline.engine.LogSafeText;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.engine.DeadLetterHeaderReader;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport.End;
import io.bowline.transport.BacklogCursor;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/** The part of a search that reads one dead-letter topic. */
final class DeadLetterSearch {
  private static final int MAX_REASON_CHARS = 200;

  private final Bowline bowline;
  private final MessageSearchState findings;
  private final TimeLimitedTopicReader scan;
  private final String deadLetterTopic;

  /**
   * The dead letters that match the search, each recorded as if its group had not yet replayed or
   * discarded it.
   */
  private final Map<LetterIdentity, MessageLocation> matchingLetters = new LinkedHashMap<>();

  /** The matching letters that their groups have neither replayed nor discarded. */
  private final Set<LetterIdentity> unsettledLetters = new HashSet<>();

  /** The groups whose unsettled dead letters have all been read. */
  private final Set<String> fullyReadGroups = new HashSet<>();

  private boolean canBrowseTopic = true;
  private boolean exceededLimit;
  private long otherMatchCount;

  /** Identifies a dead letter, also among the copies that replays have written back. */
  private record LetterIdentity(String id, String group, int replays, String failedAt) {}

  DeadLetterSearch(
      Bowline bowline,
      MessageSearchState findings,
      TimeLimitedTopicReader scan,
      String deadLetterTopic) {
    this.bowline = bowline;
    this.findings = findings;
    this.scan = scan;
    this.deadLetterTopic = deadLetterTopic;
  }

  /**
   * Finds all letters that the broker retains, and then asks which of them their groups still have.
   *
   * @param knownGroups the groups of the original topic
   * @param mayJoinReplayGroup whether to read as a member where the broker has no cursor
   */
  void read(Set<String> knownGroups, boolean mayJoinReplayGroup) {
    Set<String> groups = new TreeSet<>();
    findings.trySearchPart("dead letters in " + deadLetterTopic, () -> readRetained(knownGroups));
    if (canBrowseTopic) {
      matchingLetters.keySet().forEach(letter -> groups.add(letter.group));
    } else if (knownGroups.isEmpty()) {
      findings.recordUnchecked(
          "dead letters in " + deadLetterTopic,
          "this broker needs a group to read them: give --group");
    } else {
      groups.addAll(knownGroups);
    }
    for (String group : groups) {
      if (findings.trySearchPart(
          "dead letters of %s in %s".formatted(group, deadLetterTopic),
          () -> readUnsettledLetters(group, mayJoinReplayGroup))) {
        fullyReadGroups.add(group);
      }
    }
    if (exceededLimit) {
      findings.recordLimitExceeded("dead letters in " + deadLetterTopic, "first");
    }
  }

  /**
   * Reads the dead letters that the broker retains, in all lanes, since a letter may be in another
   * lane than its key.
   */
  private boolean readRetained(Set<String> groups) {
    Optional<BacklogCursor> opened = bowline.admin().browse(deadLetterTopic);
    for (String group : groups) { // some brokers can be browsed only for a group
      opened =
          opened.or(() -> bowline.admin().browse(deadLetterTopic, ReplayBuilder.reader(group)));
    }
    canBrowseTopic = opened.isPresent();
    if (!canBrowseTopic) {
      return false;
    }
    try (BacklogCursor cursor = opened.get()) {
      cursor.rewind(null);
      scan.read(deadLetterTopic, cursor, this::recordRetained);
    }
    return true;
  }

  /** Records a dead letter, or in a search by text also what another client has put there. */
  private void recordRetained(Received message) {
    Map<String, String> headers = message.headers();
    if (headers.containsKey(DeadLetterHeaders.GROUP)
        && headers.containsKey(DeadLetterHeaders.TOPIC)) {
      recordIfMatching(message, "");
    } else if (findings.request.criteria().text() != null && findings.fit(message) != Fit.NONE) {
      if (++otherMatchCount > findings.request.maxMatches()) {
        exceededLimit = true;
        return;
      }
      findings.add(
          new MessageLocation(
              State.STORED,
              message.id(),
              message.key(),
              null,
              null,
              deadLetterTopic + ", without the headers of a dead letter",
              "",
              findings.detailsOf(message, message.timestamp())));
    }
  }

  private boolean readUnsettledLetters(String group, boolean mayJoinReplayGroup) {
    String reader = ReplayBuilder.reader(group);
    Optional<BacklogCursor> cursor = bowline.admin().browse(deadLetterTopic, reader);
    cursor.ifPresent(BacklogCursor::close);
    if (cursor.isEmpty() && !mayJoinReplayGroup) {
      TopicSearch.requireEmptyBacklog(
          bowline.admin(),
          deadLetterTopic,
          reader,
          () -> ". " + findings.recordBound(SearchControl.Bound.DELIVERY));
      return true;
    }
    Supplier<DeadLetterSummary> reading =
        () ->
            bowline
                .replay(deadLetterTopic, group)
                .where(letter -> findings.fit(letter) != Fit.NONE)
                .onProgress(now -> scan.showProgress(deadLetterTopic, now.done(), now.total()))
                .read(
                    scan.timeLeft(),
                    letter -> recordIfMatching(letter, group).ifPresent(unsettledLetters::add));
    DeadLetterSummary read =
        cursor.isPresent()
            ? reading.get()
            : findings.control.readAsMember(deadLetterTopic, group, reading);
    read.losses().forEach(loss -> findings.recordLoss(deadLetterTopic, group, loss));
    if (!read.complete()) {
      scan.failIfCancelled();
      throw read.end() == End.TIMEOUT
          ? scan.timeoutFailure()
          : new IllegalStateException(read.trouble());
    }
    return true;
  }

  /** Records a dead letter if it matches the search and the limit of matches is not reached. */
  private Optional<LetterIdentity> recordIfMatching(Received letter, String defaultGroup) {
    Map<String, String> headers = letter.headers();
    String group = headers.getOrDefault(DeadLetterHeaders.GROUP, defaultGroup);
    Fit fit = findings.fit(letter);
    if (group.isBlank()
        || fit == Fit.NONE
        || !findings.spellings.areSame(
            findings.request.topic(), headers.getOrDefault(DeadLetterHeaders.TOPIC, ""))) {
      return Optional.empty();
    }
    String at = headers.getOrDefault(DeadLetterHeaders.AT, "");
    LetterIdentity failure =
        new LetterIdentity(letter.id(), group, DeadLetterHeaderReader.replayCount(letter), at);
    // Matches by text must leave room for those by id or key.
    int shares = fit == Fit.EXACT && findings.request.criteria().anyOf() ? 2 : 1;
    if (matchingLetters.size() >= shares * findings.request.maxMatches()
        && !matchingLetters.containsKey(failure)) {
      exceededLimit = true;
      return Optional.empty();
    }
    String reason =
        LogSafeText.truncateAndEscape(
            headers.getOrDefault(DeadLetterHeaders.REASON, ""), MAX_REASON_CHARS);
    findings.addHeaderIds(letter.id(), MessageSearchState.otherRecordedIds(letter));
    findings.follow(letter.id());
    Optional<Instant> failedAt = DeadLetterHeaderReader.deadLetteredAt(letter);
    matchingLetters.put(
        failure,
        new MessageLocation(
            State.DEAD_LETTER,
            letter.id(),
            letter.key(),
            group,
            failedAt.orElse(null),
            deadLetterTopic,
            reason,
            findings.detailsOf(letter, failedAt)));
    return Optional.of(failure);
  }

  /**
   * Adds the matching dead letters to the findings. The original topic must have been read first.
   */
  void addLettersToFindings(TopicSearch topic) {
    matchingLetters.forEach(
        (letter, place) -> {
          // If a letter's group could not be read, it is unknown whether the letter was settled
          // since.
          boolean removed =
              fullyReadGroups.contains(letter.group) && !unsettledLetters.contains(letter);
          findings.add(
              removed
                  ? place.withState(
                      topic.stateOfRemovedLetter(letter.id, letter.group, letter.replays))
                  : place);
        });
  }
}
