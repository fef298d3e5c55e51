// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.Bowline;
import io.bowline.cli.find.MessageMatcher.Fit;
import io.bowline.cli.find.Place.Fate;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.ReplayGroups;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.engine.DeadLetterHeaderReader;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport.End;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.Loss;
import java.time.Instant;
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

  /** The letters that were looked up by the ids of the topic's messages. */
  private final Pass lookedUp;

  private final BestMatches<Letter> messagesOfOtherClients;

  /** What the topic had when it was last read to its end; null if it was not. */
  private @Nullable TopicFingerprint fingerprint;

  private boolean canBrowseTopic = true;
  private boolean isForSearchedTopic;
  private boolean leftOutByTime;
  private long readCount;

  /** Identifies a dead letter, also among the copies that replays have written back. */
  private record LetterIdentity(String id, String group, int replays, String failedAt) {}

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
            .thenComparing(Letter::index);
    static final Comparator<Letter> WORST_FIRST =
        Comparator.comparing(Letter::fit).thenComparing(OLDEST_FIRST);
  }

  /** What one read of the topic has found. */
  private static final class Pass {
    final Map<LetterIdentity, Letter> letters = new HashMap<>();
    final NavigableSet<Letter> worstFirst = new TreeSet<>(Letter.WORST_FIRST);

    /** The letters that their groups have neither replayed nor discarded. */
    final Set<LetterIdentity> unsettled = new HashSet<>();

    /** The groups whose unsettled dead letters have all been read. */
    final Set<String> fullyReadGroups = new HashSet<>();

    final int limit;
    boolean overflowed;

    Pass(int limit) {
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
    this.matches = new Pass(limit);
    this.lookedUp = new Pass(limit * SearchFindings.MAX_FAILURES_PER_MESSAGE);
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
    read(matches, findings::fit);
    matches.letters.keySet().forEach(letter -> findings.follow(letter.id));
    if (matches.overflowed || messagesOfOtherClients.hasOverflowed()) {
      findings.recordLimitExceeded(partName(), "newest");
    }
  }

  /** Replaces {@link #read} for a topic that had no letter of the searched one in this state. */
  void markAsRead(TopicFingerprint withoutLetters) {
    fingerprint = withoutLetters;
  }

  /**
   * Reads the topic again, if letters of these may have arrived since it was read, or the limit,
   * the range of time or a correction may have hidden them.
   */
  void readLeftOutLettersOf(Set<String> ids) {
    if (!ids.isEmpty()
        && (matches.overflowed || leftOutByTime || mayMissCorrection() || hasChanged())) {
      read(lookedUp, letter -> ids.contains(letter.id()) ? Fit.FOUND_ELSEWHERE : Fit.NONE);
    }
    if (lookedUp.overflowed) {
      findings.recordIncomplete(Evidence.DEAD_LETTERS);
      findings.recordLimitExceeded(partName(), "newest");
    }
  }

  /** A replay that has failed again may have a corrected body, which lacks the searched text. */
  private boolean mayMissCorrection() {
    return findings.request.criteria().text() != null
        && findings
            .sightings()
            .anyMatch(
                one ->
                    one.place() instanceof Place.Group at && at.acknowledged() && at.replays() > 0);
  }

  /** A topic that cannot be compared is reported as not checked, and counts as unchanged. */
  private boolean hasChanged() {
    TopicFingerprint before = fingerprint;
    return before != null
        && findings.trySearchPart(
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
            });
  }

  private String partName() {
    return "dead letters in " + deadLetterTopic;
  }

  /** Finds the letters that the broker retains, and then asks which their groups still have. */
  private void read(Pass pass, Function<Received, Fit> fit) {
    Set<String> groups = new TreeSet<>();
    findings.trySearchPart(partName(), DEAD_LETTERS, () -> readRetained(pass, fit));
    if (canBrowseTopic) {
      pass.letters.keySet().forEach(letter -> groups.add(letter.group));
    } else if (!isOwn) {
      findings.trySearchPart(partName(), DEAD_LETTERS, () -> addGroupsThatReplayHere(groups));
    } else if (searchedTopic.feedsNoQueue()) {
      findings.trySearchPart(partName(), DEAD_LETTERS, () -> addFormerGroups(groups));
    } else if (knownGroups.isEmpty()) {
      findings.recordIncomplete(Evidence.DEAD_LETTERS);
      findings.recordUnchecked(partName(), "this broker needs a group to read them: give --group");
    } else {
      groups.addAll(knownGroups);
    }
    for (String group : groups) {
      if (findings.trySearchPart(
          "dead letters of %s in %s".formatted(group, deadLetterTopic),
          canBrowseTopic ? Set.of() : DEAD_LETTERS,
          () -> readUnsettledLetters(pass, fit, group))) {
        pass.fullyReadGroups.add(group);
      }
    }
  }

  /** Adds the groups of the searched topic for which this one stores letters; always false. */
  private boolean addGroupsThatReplayHere(Set<String> groups) {
    List<String> readers = bowline.admin().groups(deadLetterTopic);
    for (String group : knownGroups) {
      if (readers.stream()
          .anyMatch(reader -> findings.spellings.areSame(reader, ReplayBuilder.reader(group)))) {
        groups.add(group);
        isForSearchedTopic = true;
      }
    }
    return false; // each group is a part of its own
  }

  /** Adds all groups with letters here, since these may outlast their queues; always false. */
  private boolean addFormerGroups(Set<String> groups) {
    int suffixLength = ReplayBuilder.reader("").length();
    bowline.admin().groups(deadLetterTopic).stream()
        .filter(ReplayGroups::isReplayGroup)
        .forEach(reader -> groups.add(reader.substring(0, reader.length() - suffixLength)));
    return false; // each group is a part of its own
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
   */
  private boolean readRetained(Pass pass, Function<Received, Fit> fit) {
    Optional<BacklogCursor> opened = openCursor();
    canBrowseTopic = opened.isPresent();
    if (!canBrowseTopic) {
      return false;
    }
    try (BacklogCursor cursor = opened.get()) {
      cursor.rewind(null);
      fingerprint =
          scan.read(
              deadLetterTopic,
              cursor,
              message -> {
                Map<String, String> headers = message.headers();
                if (headers.containsKey(DeadLetterHeaders.GROUP)
                    && headers.containsKey(DeadLetterHeaders.TOPIC)) {
                  recordIfMatching(pass, fit, message, null);
                } else if (isOwn && pass == matches && findings.request.criteria().text() != null) {
                  recordOfOtherClient(message, cursor.storedAt(message).orElse(null));
                }
              });
    }
    return true;
  }

  private void recordOfOtherClient(Received message, @Nullable Instant storedAt) {
    Fit fit = findings.fit(message);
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

  private boolean readUnsettledLetters(Pass pass, Function<Received, Fit> fit, String group) {
    String reader = ReplayBuilder.reader(group);
    Optional<BacklogCursor> cursor = bowline.admin().browse(deadLetterTopic, reader);
    cursor.ifPresent(BacklogCursor::close);
    if (cursor.isEmpty() && !findings.request.joinReplayGroup()) {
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
                .where(letter -> fit.apply(letter) != Fit.NONE)
                .onProgress(now -> scan.showProgress(deadLetterTopic, now.done(), now.total()))
                .read(scan.timeLeft(), letter -> recordIfMatching(pass, fit, letter, group));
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
    return true;
  }

  /**
   * @param unsettledIn the group that was seen to still have the letter; null if none was asked
   */
  private void recordIfMatching(
      Pass pass, Function<Received, Fit> fitOf, Received letter, @Nullable String unsettledIn) {
    Map<String, String> headers = letter.headers();
    String group =
        headers.getOrDefault(DeadLetterHeaders.GROUP, Objects.requireNonNullElse(unsettledIn, ""));
    if (group.isBlank()
        || !findings.spellings.areSame(
            findings.request.topic(), headers.getOrDefault(DeadLetterHeaders.TOPIC, ""))) {
      return;
    }
    isForSearchedTopic = true;
    Fit fit = fitOf.apply(letter);
    if (fit == Fit.NONE) {
      return;
    }
    Instant failedAt = DeadLetterHeaderReader.deadLetteredAt(letter).orElse(null);
    LetterIdentity identity =
        new LetterIdentity(
            letter.id(),
            group,
            DeadLetterHeaderReader.replayCount(letter),
            headers.getOrDefault(DeadLetterHeaders.AT, ""));
    if (pass == matches && !findings.request.criteria().time().mayContain(failedAt)) {
      leftOutByTime = true;
    } else if (pass == matches || !matches.letters.containsKey(identity)) {
      pass.offer(
          new Letter(
              identity,
              fit,
              readCount++,
              letter.key(),
              failedAt,
              LogSafeText.truncateAndEscape(
                  headers.getOrDefault(DeadLetterHeaders.REASON, ""), MAX_REASON_CHARS),
              SearchFindings.otherRecordedIds(letter),
              // The topic's copy shows the content of a letter that is looked up.
              pass == matches
                  ? findings.request.matcher().contentOf(letter)
                  : () -> Sighting.Content.NONE),
          unsettledIn != null);
    }
  }

  /** Adds the letters to the findings. The original topic must have been read first. */
  void addLettersToFindings() {
    for (Pass pass : List.of(lookedUp, matches)) {
      for (Letter letter : pass.worstFirst.stream().sorted(Letter.OLDEST_FIRST).toList()) {
        LetterIdentity of = letter.identity;
        Fate fate =
            pass.isRemoved(letter)
                ? searchedTopic.fateOfRemovedLetter(of.id, of.group, of.replays)
                : Fate.KEPT;
        if (fate == Fate.DISCARDED && pass == lookedUp) {
          fate = Fate.REPLAYED_OR_DISCARDED; // it may have been replayed after the topic was read
        }
        findings.addHeaderIds(of.id, letter.headerIds);
        add(
            letter,
            new Place.DeadLetter(deadLetterTopic, of.group, of.replays, fate, letter.reason));
      }
    }
    messagesOfOtherClients.stream()
        .sorted(Letter.OLDEST_FIRST)
        .forEach(message -> add(message, new Place.AmongDeadLetters(deadLetterTopic)));
  }

  private void add(Letter letter, Place place) {
    findings.add(
        new Sighting(place, letter.identity.id, letter.key, letter.since, letter.content.get()));
  }
}
