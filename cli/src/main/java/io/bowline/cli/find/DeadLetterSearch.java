// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.Bowline;
import io.bowline.cli.find.MessageMatcher.Fit;
import io.bowline.cli.find.Place.Fate;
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
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The part of a search that reads one dead-letter topic. */
final class DeadLetterSearch {
  private static final int MAX_REASON_CHARS = 200;
  private static final Set<Evidence> DEAD_LETTERS = Set.of(Evidence.DEAD_LETTERS);

  private final Bowline bowline;
  private final SearchFindings findings;
  private final TimeLimitedTopicReader scan;
  private final String deadLetterTopic;
  private final boolean isOwn;
  private final TopicSearch searchedTopic;

  /** The groups of the searched topic. */
  private final Set<String> knownGroups;

  /** The letters that match the search. */
  private final Pass matches;

  private final BestMatches<Letter> messagesOfOtherClients;

  /** What the topic had when it was last read to its end; null if it was not. */
  private @Nullable TopicFingerprint fingerprint;

  private boolean isForSearchedTopic;
  private boolean leftOutByTime;
  private long readCount;

  /** Identifies a dead letter, also among the copies that replays have written back. */
  private record LetterIdentity(String id, String group, int replays, String failedAt) {
    static LetterIdentity of(Received letter, String defaultGroup) {
      Map<String, String> headers = letter.headers();
      return new LetterIdentity(
          letter.id(),
          headers.getOrDefault(DeadLetterHeaders.GROUP, defaultGroup),
          DeadLetterHeaderReader.replayCount(letter),
          headers.getOrDefault(DeadLetterHeaders.AT, ""));
    }
  }

  private record Letter(
      LetterIdentity identity,
      Fit fit,
      long index,
      Optional<String> key,
      @Nullable Instant since,
      String reason,
      Set<String> headerIds,
      Supplier<Sighting.Content> content) {
    static final Comparator<Letter> OLDEST_FIRST =
        Comparator.comparing((Letter one) -> Objects.requireNonNullElse(one.since, Instant.MIN))
            .thenComparingLong(Letter::index);
    static final Comparator<Letter> WORST_FIRST =
        Comparator.comparing(Letter::fit).thenComparing(OLDEST_FIRST);
  }

  /** What one read of the topic looks for, and has found. */
  private static final class Pass {
    final Map<LetterIdentity, Letter> letters = new HashMap<>();
    final NavigableSet<Letter> worstFirst = new TreeSet<>(Letter.WORST_FIRST);

    /** The letters that their groups have neither replayed nor discarded. */
    final Set<LetterIdentity> unsettled = new HashSet<>();

    /** The groups whose unsettled dead letters have all been read. */
    final Set<String> fullyReadGroups = new HashSet<>();

    final BiFunction<Received, LetterIdentity, Fit> filter;
    final Function<Received, Supplier<Sighting.Content>> contentOf;
    final int limit;
    boolean overflowed;

    Pass(
        BiFunction<Received, LetterIdentity, Fit> filter,
        Function<Received, Supplier<Sighting.Content>> contentOf,
        int limit) {
      this.filter = filter;
      this.contentOf = contentOf;
      this.limit = limit;
    }

    void offer(Letter letter, boolean isUnsettled) {
      if (letters.putIfAbsent(letter.identity, letter) == null) {
        worstFirst.add(letter);
      }
      if (isUnsettled) {
        unsettled.add(letter.identity);
      }
      if (letters.size() > limit) {
        LetterIdentity worst = Objects.requireNonNull(worstFirst.pollFirst()).identity;
        letters.remove(worst);
        unsettled.remove(worst);
        overflowed = true;
      }
    }

    /** If a letter's group could not be read, it is unknown whether the letter was settled. */
    boolean isRemoved(Letter letter) {
      return fullyReadGroups.contains(letter.identity.group)
          && !unsettled.contains(letter.identity);
    }
  }

  /**
   * @param isOwn whether the topic is known to be for the searched one, and not only named like
   *     dead letters
   */
  DeadLetterSearch(
      Bowline bowline,
      SearchFindings findings,
      TimeLimitedTopicReader scan,
      String deadLetterTopic,
      boolean isOwn,
      TopicSearch searchedTopic) {
    this.bowline = bowline;
    this.findings = findings;
    this.scan = scan;
    this.deadLetterTopic = deadLetterTopic;
    this.isOwn = isOwn;
    this.searchedTopic = searchedTopic;
    this.knownGroups = searchedTopic.groups();
    int limit = findings.request.maxMatches();
    this.matches =
        new Pass(
            (letter, identity) -> matchInRangeOfTime(letter),
            findings.request.matcher()::contentOf,
            limit);
    this.messagesOfOtherClients = new BestMatches<>(Letter.WORST_FIRST, limit);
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

  /** Finds the newest matching letters. */
  void read() {
    read(matches, this::recordOfOtherClient);
    matches.letters.keySet().forEach(letter -> findings.follow(letter.id));
    if (matches.overflowed || messagesOfOtherClients.hasOverflowed()) {
      findings.recordLimitExceeded(partName(), "newest");
    }
  }

  private Fit matchInRangeOfTime(Received letter) {
    Fit fit = findings.fit(letter);
    if (fit == Fit.NONE || findings.request.criteria().time().mayContain(failedAt(letter))) {
      return fit;
    }
    leftOutByTime = true;
    return Fit.NONE;
  }

  private static @Nullable Instant failedAt(Received letter) {
    return DeadLetterHeaderReader.deadLetteredAt(letter).orElse(null);
  }

  /** Replaces {@link #read} for a topic that had no letter of the searched one in this state. */
  void markAsRead(TopicFingerprint withoutLetters) {
    fingerprint = withoutLetters;
  }

  /**
   * Reads the topic again and adds what it finds, if letters of these may have arrived since it was
   * read, or the limit, the range of time or a correction may have hidden them.
   */
  void addLeftOutLettersOf(Set<String> ids) {
    if (ids.isEmpty()
        || !(matches.overflowed || leftOutByTime || mayMissCorrection() || hasChanged())) {
      return;
    }
    Pass byId =
        new Pass(
            (letter, identity) ->
                ids.contains(identity.id) && !matches.letters.containsKey(identity)
                    ? Fit.FOUND_ELSEWHERE
                    : Fit.NONE,
            letter -> () -> Sighting.Content.NONE, // the topic's copy shows it
            matches.limit * SearchFindings.MAX_FAILURES_PER_MESSAGE);
    read(byId, (ofOtherClient, cursor) -> {});
    if (byId.overflowed) {
      findings.recordIncomplete(Evidence.DEAD_LETTERS);
      findings.recordLimitExceeded(partName(), "newest");
    }
    // Such a letter may have been replayed after the searched topic was read.
    addLetters(byId, Fate.REPLAYED_OR_DISCARDED);
  }

  /** A replay that has failed again may have a corrected body, which lacks the searched text. */
  private boolean mayMissCorrection() {
    return findings.request.criteria().text() != null
        && findings
            .sightings()
            .anyMatch(one ->
                one.place() instanceof Place.Group at && at.acknowledged() && at.replays() > 0);
  }

  /** A topic that cannot be compared is reported as not checked, and counts as unchanged. */
  private boolean hasChanged() {
    TopicFingerprint before = fingerprint;
    return before != null
        && findings
            .attempt(
                partName(),
                DEAD_LETTERS,
                () -> {
                  try (BacklogCursor cursor = openCursor().orElse(null)) {
                    if (cursor == null) {
                      throw new IllegalStateException("the topic could not be opened again");
                    }
                    cursor.rewind(null);
                    return !before.matches(cursor);
                  }
                })
            .orElse(false);
  }

  private String partName() {
    return "dead letters in " + deadLetterTopic;
  }

  /** Finds the letters that the broker retains, and then asks which their groups still have. */
  private void read(Pass pass, BiConsumer<Received, BacklogCursor> otherMessages) {
    boolean needsGroups =
        findings
            .attempt(partName(), DEAD_LETTERS, () -> !readIfBrowsable(pass, otherMessages))
            .orElse(false);
    Collection<String> groups =
        needsGroups
            ? listGroupsToRead()
            : pass.letters.keySet().stream().map(LetterIdentity::group).toList();
    for (String group : new TreeSet<>(groups)) {
      findings.searchPart(
          "dead letters of %s in %s".formatted(group, deadLetterTopic),
          needsGroups ? DEAD_LETTERS : Set.of(),
          () -> {
            readUnsettledLetters(pass, group);
            pass.fullyReadGroups.add(group);
          });
    }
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
    Optional<BacklogCursor> opened = bowline.admin().browse(deadLetterTopic);
    for (String group : knownGroups) { // some brokers can be browsed only for a group
      opened =
          opened.or(() -> bowline.admin().browse(deadLetterTopic, ReplayBuilder.reader(group)));
    }
    if (opened.isEmpty() && knownGroups.isEmpty()) {
      opened =
          findings.control.anyGroup().flatMap(any -> bowline.admin().browse(deadLetterTopic, any));
    }
    return opened;
  }

  /**
   * Reads the dead letters that the broker retains, in all lanes, since a letter may be in another
   * lane than its key.
   *
   * @param otherMessages receives those without the headers of a dead letter
   * @return false if the broker has no cursor
   */
  private boolean readIfBrowsable(Pass pass, BiConsumer<Received, BacklogCursor> otherMessages) {
    try (BacklogCursor cursor = openCursor().orElse(null)) {
      if (cursor == null) {
        return false;
      }
      cursor.rewind(null);
      fingerprint =
          scan.read(
              deadLetterTopic,
              cursor,
              message -> {
                Map<String, String> headers = message.headers();
                if (headers.containsKey(DeadLetterHeaders.GROUP)
                    && headers.containsKey(DeadLetterHeaders.TOPIC)
                    && !EarlierLetterHeaders.isReturnedMessage(message)) {
                  recordIfMatching(pass, message, null);
                } else {
                  otherMessages.accept(message, cursor);
                }
              });
    }
    findings.recordChecked(partName());
    return true;
  }

  private void recordOfOtherClient(Received message, BacklogCursor cursor) {
    if (!isOwn || findings.request.criteria().text() == null) {
      return;
    }
    Fit fit = findings.fit(message);
    Instant storedAt = cursor.storedAt(message).orElse(null);
    if (fit != Fit.NONE && findings.request.criteria().time().mayContain(storedAt)) {
      messagesOfOtherClients.offer(
          new Letter(
              new LetterIdentity(message.id(), "", 0, ""),
              fit,
              readCount++,
              message.key(),
              storedAt,
              "",
              Set.of(),
              findings.request.matcher().contentOf(message)));
    }
  }

  private void readUnsettledLetters(Pass pass, String group) {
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
                .where(letter -> match(pass, letter, LetterIdentity.of(letter, group)) != Fit.NONE)
                .onProgress(now -> scan.showProgress(deadLetterTopic, now.done(), now.total()))
                .read(scan.timeLeft(), letter -> recordIfMatching(pass, letter, group));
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
   * @param unsettledIn the group that was seen to still have the letter; null if none was asked
   */
  private void recordIfMatching(Pass pass, Received letter, @Nullable String unsettledIn) {
    LetterIdentity identity =
        LetterIdentity.of(letter, Objects.requireNonNullElse(unsettledIn, ""));
    Fit fit = match(pass, letter, identity);
    if (fit != Fit.NONE) {
      pass.offer(
          new Letter(
              identity,
              fit,
              readCount++,
              letter.key(),
              failedAt(letter),
              LogSafeText.truncateAndEscape(
                  letter.headers().getOrDefault(DeadLetterHeaders.REASON, ""), MAX_REASON_CHARS),
              SearchFindings.otherRecordedIds(letter),
              pass.contentOf.apply(letter)),
          unsettledIn != null);
    }
  }

  /** Applies the filter of a pass to a letter, if that is one of the searched topic. */
  private Fit match(Pass pass, Received letter, LetterIdentity identity) {
    String origin = letter.headers().getOrDefault(DeadLetterHeaders.TOPIC, "");
    if (identity.group.isBlank() || !findings.spellings.areSame(findings.request.topic(), origin)) {
      return Fit.NONE;
    }
    isForSearchedTopic = true;
    return pass.filter.apply(letter, identity);
  }

  /** Adds the matches to the findings. The searched topic must have been read first. */
  void addMatchesToFindings() {
    addLetters(matches, Fate.DISCARDED);
    messagesOfOtherClients.stream()
        .sorted(Letter.OLDEST_FIRST)
        .forEach(message -> add(message, new Place.AmongDeadLetters(deadLetterTopic)));
  }

  /**
   * @param withoutReplay the fate of a removed letter of which the searched topic had no replay
   */
  private void addLetters(Pass pass, Fate withoutReplay) {
    for (Letter letter : pass.worstFirst.stream().sorted(Letter.OLDEST_FIRST).toList()) {
      LetterIdentity of = letter.identity;
      Fate fate =
          pass.isRemoved(letter)
              ? searchedTopic.fateOfRemovedLetter(of.id, of.group, of.replays)
              : Fate.KEPT;
      findings.addHeaderIds(of.id, letter.headerIds);
      add(
          letter,
          new Place.DeadLetter(
              deadLetterTopic,
              of.group,
              of.replays,
              fate == Fate.DISCARDED ? withoutReplay : fate,
              letter.reason));
    }
  }

  private void add(Letter letter, Place place) {
    findings.add(
        new Sighting(place, letter.identity.id, letter.key, letter.since, letter.content.get()));
  }
}
