// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.Bowline;
import io.bowline.cli.find.BestMatches.Match;
import io.bowline.cli.find.MessageMatcher.Fit;
import io.bowline.cli.find.Place.State;
import io.bowline.engine.LogSafeText;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.engine.DeadLetterHeaderReader;
import io.bowline.message.engine.EarlierLetterHeaders;
import io.bowline.message.engine.ReplayGroups;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport.End;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.Loss;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The part of a search that reads one dead-letter topic. */
final class DeadLetterSearch {
  private static final int MAX_REASON_CHARS = 200;
  private static final Set<Evidence> DEAD_LETTERS = Set.of(Evidence.DEAD_LETTERS);

  private final Bowline bowline;
  private final SearchFindings findings;
  private final String deadLetterTopic;
  private final boolean isOwn;
  private final TopicSearch searchedTopic;

  /** The groups of the searched topic. */
  private final Set<String> knownGroups;

  /** The letters that the current read has found. */
  private BestMatches letters;

  private final BestMatches messagesOfOtherClients;

  /** The messages whose letters the current read looks for; null for those that match. */
  private @Nullable Set<String> onlyIds;

  /** What the topic had when it was last read to its end; null if it was not. */
  private @Nullable TopicFingerprint fingerprint;

  private boolean isForSearchedTopic;
  private boolean leftOutByTime;

  /**
   * @param isOwn whether the topic is known to be for the searched one, and not only named like
   *     dead letters
   */
  DeadLetterSearch(
      Bowline bowline,
      SearchFindings findings,
      String deadLetterTopic,
      boolean isOwn,
      TopicSearch searchedTopic) {
    this.bowline = bowline;
    this.findings = findings;
    this.deadLetterTopic = deadLetterTopic;
    this.isOwn = isOwn;
    this.searchedTopic = searchedTopic;
    this.knownGroups = searchedTopic.groups();
    int limit = findings.request.maxMatches();
    this.letters = new BestMatches(BestMatches.OLDEST_FIRST, true, limit);
    this.messagesOfOtherClients = new BestMatches(BestMatches.OLDEST_FIRST, true, limit);
    this.isForSearchedTopic =
        isOwn
            || knownGroups.stream()
                .anyMatch(
                    group -> MessageSearch.isNamedLikeDeadLettersOf(group).test(deadLetterTopic));
  }

  /** Whether its name, a letter or a group shows that the searched topic's letters go here. */
  boolean isForSearchedTopic() {
    return isForSearchedTopic;
  }

  /**
   * Adds the newest matching letters to the findings.
   *
   * @param withoutLetters a state in which the topic had no letter of the searched one; or null
   */
  void readUnless(@Nullable TopicFingerprint withoutLetters) {
    fingerprint = withoutLetters;
    if (withoutLetters != null) {
      return;
    }
    readLetters();
    messagesOfOtherClients.stream().map(Match::toSighting).forEach(findings::add);
    if (letters.hasOverflowed() || messagesOfOtherClients.hasOverflowed()) {
      findings.recordLimitExceeded(partName(), "newest");
    }
  }

  /**
   * Reads the topic again and adds what it finds, if letters of these may have arrived since it was
   * read, or the limit, the range of time or a correction may have hidden them.
   */
  void addLeftOutLettersOf(Set<String> ids) {
    // Without a cursor, each read counts as a delivery, and the limit has been reported.
    boolean mayMissLetters =
        leftOutByTime
            || (fingerprint != null && (letters.hasOverflowed() || findings.mayMissOtherBodies()));
    if (ids.isEmpty() || !(mayMissLetters || hasChanged())) {
      return;
    }
    onlyIds = ids;
    letters =
        new BestMatches(
            BestMatches.OLDEST_FIRST, true, ids.size() * SearchFindings.MAX_FAILURES_PER_MESSAGE);
    readLetters();
    if (letters.hasOverflowed()) {
      findings.recordIncomplete(Evidence.DEAD_LETTERS);
      findings.recordLimitExceeded(partName(), "newest");
    }
  }

  /** A topic that cannot be compared is reported as not checked, and counts as unchanged. */
  private boolean hasChanged() {
    TopicFingerprint before = fingerprint;
    return before != null
        && findings.attempt(partName(), DEAD_LETTERS, () -> !stillMatches(before)).orElse(false);
  }

  private boolean stillMatches(TopicFingerprint before) {
    try (BacklogCursor cursor =
        openCursor()
            .orElseThrow(() -> new IllegalStateException("the topic could not be opened again"))) {
      cursor.rewind(null);
      return before.matches(cursor);
    }
  }

  private String partName() {
    return "dead letters in " + deadLetterTopic;
  }

  /** Finds the letters that the broker retains, and then asks which their groups still have. */
  private void readLetters() {
    boolean needsGroups =
        findings.attempt(partName(), DEAD_LETTERS, () -> !readIfBrowsable()).orElse(false);
    Collection<String> groups =
        needsGroups
            ? listGroupsToRead()
            : letters.stream().map(one -> placeOf(one).group()).toList();
    Set<String> fullyReadGroups = new HashSet<>();
    for (String group : new TreeSet<>(groups)) {
      findings.searchPart(
          "dead letters of %s in %s".formatted(group, deadLetterTopic),
          needsGroups ? DEAD_LETTERS : Set.of(),
          () -> {
            readUnsettledLetters(group);
            fullyReadGroups.add(group);
          });
    }
    for (Match match : letters.stream().toList()) {
      Place.DeadLetter place = placeOf(match);
      findings.addHeaderIds(match.seen().id(), match.headerIds());
      // If a letter's group could not be read, it is unknown whether the letter was settled.
      findings.addIfNew(
          match
              .toSighting()
              .in(fullyReadGroups.contains(place.group()) ? place : place.in(State.DEAD_LETTER)));
    }
  }

  private static Place.DeadLetter placeOf(Match letter) {
    return (Place.DeadLetter) letter.seen().place();
  }

  /** Lists the groups that may have letters here, on a broker that shows them only by group. */
  private Collection<String> listGroupsToRead() {
    if (!isOwn) {
      List<String> owners = listOwnersOfReplayGroups();
      List<String> groups =
          knownGroups.stream()
              .filter(
                  group -> owners.stream().anyMatch(one -> findings.spellings.areSame(one, group)))
              .toList();
      isForSearchedTopic |= !groups.isEmpty();
      return groups;
    }
    if (searchedTopic.feedsNoQueue()) {
      return listOwnersOfReplayGroups(); // letters may outlast the queues of their group
    }
    if (knownGroups.isEmpty()) {
      findings.recordIncomplete(Evidence.DEAD_LETTERS);
      findings.recordUnchecked(partName(), "this broker needs a group to read them: give --group");
    }
    return knownGroups;
  }

  private List<String> listOwnersOfReplayGroups() {
    return findings
        .attempt(partName(), DEAD_LETTERS, () -> bowline.admin().groups(deadLetterTopic))
        .orElse(List.of())
        .stream()
        .flatMap(reader -> ReplayGroups.ownerOf(reader).stream())
        .toList();
  }

  private Optional<BacklogCursor> openCursor() {
    List<String> readers = knownGroups.stream().map(ReplayBuilder::reader).toList();
    return findings.reader.browse(bowline.admin(), deadLetterTopic, readers);
  }

  /**
   * Reads the dead letters that the broker retains, in all lanes, since a letter may be in another
   * lane than its key.
   *
   * @return false if the broker has no cursor
   */
  private boolean readIfBrowsable() {
    try (BacklogCursor cursor = openCursor().orElse(null)) {
      if (cursor == null) {
        return false;
      }
      cursor.rewind(null);
      fingerprint =
          findings.reader.read(
              deadLetterTopic,
              cursor,
              message -> {
                Map<String, String> headers = message.headers();
                if (headers.containsKey(DeadLetterHeaders.GROUP)
                    && headers.containsKey(DeadLetterHeaders.TOPIC)
                    && !EarlierLetterHeaders.isReturnedMessage(message)) {
                  recordIfMatching(message, "", State.REPLAYED_OR_DISCARDED);
                } else if (isOwn && onlyIds == null && findings.request.criteria().text() != null) {
                  recordOfOtherClient(message, cursor.storedAt(message).orElse(null));
                }
              });
    }
    findings.recordChecked(partName());
    return true;
  }

  private void recordOfOtherClient(Received message, @Nullable Instant storedAt) {
    Fit fit = findings.fit(message);
    if (fit != Fit.NONE && findings.isInRange(message, storedAt)) {
      Place place =
          new Place.AmongDeadLetters(
              State.STORED, deadLetterTopic + ", without the headers of a dead letter");
      messagesOfOtherClients.offer(
          message.origin(),
          fit,
          new Sighting(place, message, storedAt),
          findings.request.matcher().contentOf(message, false),
          Set.of());
    }
  }

  private void readUnsettledLetters(String group) {
    TimeLimitedTopicReader scan = findings.reader;
    String reader = ReplayBuilder.reader(group);
    Optional<BacklogCursor> cursor = bowline.admin().browse(deadLetterTopic, reader);
    cursor.ifPresent(BacklogCursor::close);
    if (cursor.isEmpty() && !findings.request.joinReplayGroup()) {
      TopicSearch.requireEmptyBacklog(
          bowline.admin(),
          deadLetterTopic,
          reader,
          () -> ". " + findings.recordBound(SearchControl.Bound.DELIVERY));
      return;
    }
    Supplier<DeadLetterSummary> reading =
        () ->
            bowline
                .replay(deadLetterTopic, group)
                .where(letter -> fit(letter, group) != Fit.NONE)
                .onProgress(now -> scan.showProgress(deadLetterTopic, now.done(), now.total()))
                .read(
                    scan.timeLeft(), letter -> recordIfMatching(letter, group, State.DEAD_LETTER));
    DeadLetterSummary read =
        cursor.isPresent()
            ? reading.get()
            : findings.control.readAsMember(deadLetterTopic, group, reading);
    for (Loss loss : read.losses()) {
      findings.recordIncomplete(Evidence.DEAD_LETTERS);
      findings.recordLoss(deadLetterTopic, group, loss);
    }
    if (!read.complete()) {
      scan.failIfCancelled();
      throw read.end() == End.TIMEOUT
          ? scan.timeoutFailure()
          : new IllegalStateException(read.trouble());
    }
  }

  /**
   * @param defaultGroup for a letter that names none
   * @param state a later read of the group's own letters replaces it
   */
  private void recordIfMatching(Received letter, String defaultGroup, State state) {
    Fit fit = fit(letter, defaultGroup);
    if (fit == Fit.NONE) {
      return;
    }
    String group = letter.headers().getOrDefault(DeadLetterHeaders.GROUP, defaultGroup);
    int replays = DeadLetterHeaderReader.replayCount(letter);
    String reason =
        LogSafeText.truncateAndEscape(
            letter.headers().getOrDefault(DeadLetterHeaders.REASON, ""), MAX_REASON_CHARS);
    letters.offer(
        Arrays.asList(letter.id(), group, replays, failedAt(letter)), // a replay may write it back
        fit,
        new Sighting(
            new Place.DeadLetter(deadLetterTopic, null, group, replays, state, reason),
            letter,
            failedAt(letter)),
        // Letters by id are many, and other places show their bodies.
        onlyIds == null
            ? findings.request.matcher().contentOf(letter, false)
            : () -> Sighting.Content.NONE,
        SearchFindings.otherRecordedIds(letter));
  }

  private Fit fit(Received letter, String defaultGroup) {
    Map<String, String> headers = letter.headers();
    if (headers.getOrDefault(DeadLetterHeaders.GROUP, defaultGroup).isBlank()
        || !findings.spellings.areSame(
            findings.topic, headers.getOrDefault(DeadLetterHeaders.TOPIC, ""))) {
      return Fit.NONE;
    }
    isForSearchedTopic = true;
    if (onlyIds != null) {
      return onlyIds.contains(letter.id()) ? Fit.FOUND_ELSEWHERE : Fit.NONE;
    }
    Fit fit = findings.fit(letter);
    if (fit == Fit.NONE || findings.isInRange(letter, failedAt(letter))) {
      return fit;
    }
    leftOutByTime = true;
    return Fit.NONE;
  }

  private static @Nullable Instant failedAt(Received letter) {
    return DeadLetterHeaderReader.deadLetteredAt(letter).orElse(null);
  }
}
