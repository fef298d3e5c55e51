// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.Bowline;
import io.bowline.cli.find.Whereabouts.Place;
import io.bowline.cli.find.Whereabouts.State;
import io.bowline.engine.UserText;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.engine.LetterFacts;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport.End;
import io.bowline.transport.BacklogCursor;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** The part of {@code bowline find} that reads one dead-letter topic. */
final class LetterSearch {
  private static final int MAX_REASON_CHARS = 200;

  private final Bowline bowline;
  private final Whereabouts findings;
  private final TopicScan scan;
  private final String deadLetterTopic;

  /** The letters that match, each as if its group still had it. */
  private final Map<Failure, Place> letters = new LinkedHashMap<>();

  /** The matching letters that their groups have neither replayed nor discarded. */
  private final Set<Failure> presentLetters = new HashSet<>();

  /** The groups whose present letters are all known. */
  private final Set<String> fullyReadGroups = new HashSet<>();

  private boolean hasCursor = true;
  private boolean hasMore;

  /** Identifies a dead letter, also among the copies that replays have written back. */
  private record Failure(String id, String group, int replays, String failedAt) {}

  LetterSearch(Bowline bowline, Whereabouts findings, TopicScan scan, String deadLetterTopic) {
    this.bowline = bowline;
    this.findings = findings;
    this.scan = scan;
    this.deadLetterTopic = deadLetterTopic;
  }

  /**
   * Finds all letters that the broker retains, and then asks which of them their groups still have.
   *
   * @param known the groups of the original topic
   * @param join whether to read as a member where the broker has no cursor
   */
  void read(Set<String> known, boolean join) {
    Set<String> groups = new TreeSet<>();
    findings.trySearchPart("dead letters in " + deadLetterTopic, () -> readRetained(known));
    if (hasCursor) {
      letters.keySet().forEach(letter -> groups.add(letter.group));
    } else if (known.isEmpty()) {
      findings.recordUnchecked(
          "dead letters in " + deadLetterTopic,
          "this broker needs a group to read them: give --group");
    } else {
      groups.addAll(known);
    }
    for (String group : groups) {
      if (findings.trySearchPart(
          "dead letters of %s in %s".formatted(group, deadLetterTopic),
          () -> readPresent(group, join))) {
        fullyReadGroups.add(group);
      }
    }
    if (hasMore) {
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
    hasCursor = opened.isPresent();
    if (!hasCursor) {
      return false;
    }
    try (BacklogCursor cursor = opened.get()) {
      cursor.rewind(null);
      scan.read(deadLetterTopic, cursor, letter -> recordIfMatching(letter, ""));
    }
    return true;
  }

  private boolean readPresent(String group, boolean join) {
    String reader = ReplayBuilder.reader(group);
    Optional<BacklogCursor> cursor = bowline.admin().browse(deadLetterTopic, reader);
    cursor.ifPresent(BacklogCursor::close);
    if (cursor.isEmpty() && !join) {
      TopicSearch.requireEmpty(
          bowline.admin(),
          deadLetterTopic,
          reader,
          ". --join reads them, which counts as a delivery");
      return true;
    }
    DeadLetterSummary read =
        bowline
            .replay(deadLetterTopic, group)
            .where(findings::matches)
            .onProgress(now -> scan.showProgress(deadLetterTopic, now.done(), now.total()))
            .read(
                scan.timeLeft(),
                letter -> recordIfMatching(letter, group).ifPresent(presentLetters::add));
    read.losses().forEach(loss -> findings.recordLoss(deadLetterTopic, group, loss));
    if (!read.complete()) {
      throw read.end() == End.TIMEOUT
          ? scan.timeoutFailure()
          : new IllegalStateException(read.trouble());
    }
    return true;
  }

  /** Keeps a letter if it matches and there is room. */
  private Optional<Failure> recordIfMatching(Received letter, String defaultGroup) {
    Map<String, String> headers = letter.headers();
    String group = headers.getOrDefault(DeadLetterHeaders.GROUP, defaultGroup);
    if (group.isBlank()
        || !findings.topic.equals(headers.get(DeadLetterHeaders.TOPIC))
        || !findings.matches(letter)) {
      return Optional.empty();
    }
    String at = headers.getOrDefault(DeadLetterHeaders.AT, "");
    Failure failure = new Failure(letter.id(), group, LetterFacts.replayCount(letter), at);
    if (letters.size() >= findings.limit && !letters.containsKey(failure)) {
      hasMore = true;
      return Optional.empty();
    }
    String reason =
        UserText.truncateAndEscape(
            headers.getOrDefault(DeadLetterHeaders.REASON, ""), MAX_REASON_CHARS);
    findings.addHeaderIds(letter.id(), Whereabouts.headerIds(letter));
    letters.put(
        failure,
        new Place(
            State.DEAD_LETTER,
            letter.id(),
            letter.key(),
            group,
            LetterFacts.deadLetteredAt(letter).orElse(null),
            deadLetterTopic,
            reason));
    return Optional.of(failure);
  }

  /** Reports the letters, after the original topic was read. */
  void reportLetters(TopicSearch topic) {
    letters.forEach(
        (letter, place) -> {
          // Where its group could not be asked, it is only known to have been dead-lettered.
          boolean removed =
              fullyReadGroups.contains(letter.group) && !presentLetters.contains(letter);
          findings.add(
              removed
                  ? place.withState(
                      topic.stateOfRemovedLetter(letter.id, letter.group, letter.replays))
                  : place);
        });
  }
}
