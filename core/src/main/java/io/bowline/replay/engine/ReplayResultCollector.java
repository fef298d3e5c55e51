// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.engine.LogSafeText;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.engine.DeadLetterHeaderReader;
import io.bowline.replay.DiscardReport;
import io.bowline.replay.ReplayReport;
import io.bowline.replay.ReplayReport.Entry;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.transport.Loss;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the results of dead letters. A discard uses the runs of a replay, so it counts the letters
 * that it removes as {@link Fate#REPLAYED}; its report does not show that. Confined to one thread.
 */
final class ReplayResultCollector {
  private static final Logger log = LoggerFactory.getLogger(ReplayResultCollector.class);
  private static final int MAX_REMEMBERED_TOPICS = 20;

  /** The default redelivery window of a consumer with dead letters, which every inbox covers. */
  private static final Duration REMEMBERED_BY_DEFAULT = Duration.ofDays(14);

  private final ReplayRequest request;
  private final Consumer<Entry> resultListener;
  private final Map<Fate, Long> countsByFate = new EnumMap<>(Fate.class);
  private final List<Entry> entries = new ArrayList<>();
  private final List<Loss> losses = new ArrayList<>();
  private final Set<String> replayTargetTopics = new TreeSet<>();
  private long unacknowledgedCount;
  private long outOfOrderCount;
  private @Nullable String firstRefusal;
  private @Nullable String firstTopicOfAmbiguousLetter;
  private Instant oldestReplayed = Instant.MAX;

  ReplayResultCollector(ReplayRequest request, Consumer<Entry> resultListener) {
    this.request = request;
    this.resultListener = resultListener;
  }

  void add(Received letter, Fate fate) {
    countsByFate.merge(fate, 1L, Long::sum);
    if (fate == Fate.NOT_SELECTED || fate == Fate.OTHER_GROUP) {
      return;
    }
    Optional<String> topic = request.targetTopic(letter);
    if (fate == Fate.NO_ORIGIN && topic.isEmpty() && firstTopicOfAmbiguousLetter == null) {
      firstTopicOfAmbiguousLetter = letter.headers().get(DeadLetterHeaders.TOPIC);
    }
    if (fate == Fate.REPLAYED
        && !request.isOnlyForGroup(letter)
        && replayTargetTopics.size() < MAX_REMEMBERED_TOPICS) {
      topic.ifPresent(replayTargetTopics::add);
    }
    if (fate == Fate.REPLAYED) {
      DeadLetterHeaderReader.deadLetteredAt(letter)
          .filter(oldestReplayed::isAfter)
          .ifPresent(time -> oldestReplayed = time);
    }
    Entry entry = new Entry(letter.id(), topic, fate);
    if (entries.size() < ReplayReport.MAX_ENTRIES) {
      entries.add(entry);
    }
    resultListener.accept(entry);
  }

  /** Forgets the letters that were added, but not the losses and other incidents. */
  void forgetLetters() {
    countsByFate.clear();
    entries.clear();
    replayTargetTopics.clear();
    oldestReplayed = Instant.MAX;
  }

  /** Notes why a topic refused a letter, if it is the first such one. */
  void recordRefusal(@Nullable Throwable failure) {
    if (firstRefusal == null && failure != null) {
      firstRefusal =
          "Refused dead letters stay. The first refusal: "
              + LogSafeText.formatText(failure.getMessage());
      log.warn("Replay of {} for {}: {}", request.topic(), request.group(), firstRefusal);
    }
  }

  long count(Fate fate) {
    return countsByFate.getOrDefault(fate, 0L);
  }

  /** The first topics to which letters were replayed for all groups. */
  Set<String> replayTargetTopics() {
    return replayTargetTopics;
  }

  /** The warning for replayed letters whose duplicates an inbox may no longer recognise. */
  Optional<String> describeOldLetters(Instant now) {
    Instant remembered = now.minus(REMEMBERED_BY_DEFAULT);
    return oldestReplayed.isBefore(remembered)
        ? Optional.of(
            "The oldest of these letters is from %s, and an inbox remembers only 15 days by default. A message that took effect that long ago, in another group or by an earlier replay, takes effect again. Check those, or select newer letters by --since or since(…)"
                .formatted(oldestReplayed))
        : Optional.empty();
  }

  List<Loss> losses() {
    return List.copyOf(losses);
  }

  /** A letter was processed but not acknowledged. */
  void countUnacknowledged() {
    unacknowledgedCount++;
  }

  /** A letter came after a newer one of its key; returns whether it is the first such letter. */
  boolean countOutOfOrderAndCheckFirst() {
    return ++outOfOrderCount == 1;
  }

  /** Notes and logs a loss, unless it is known, as after a lane was assigned again. */
  void recordLoss(Loss loss) {
    boolean known =
        losses.stream()
            .anyMatch(earlier ->
                earlier.lane() == loss.lane()
                    && earlier.cause() == loss.cause()
                    && earlier.incident() == loss.incident());
    if (known) {
      return;
    }
    if (losses.size() < ReplayReport.MAX_ENTRIES) {
      losses.add(loss);
    }
    log.warn(
        "Dead letters of {} for {} are lost in lane {} ({}, {}): {}",
        request.topic(),
        request.group(),
        loss.lane(),
        loss.cause(),
        loss.messages() == 0 ? "their number is unknown" : "at most " + loss.messages(),
        loss.detail());
  }

  /** The ids of the first letters that were replayed or discarded. */
  List<String> replayedOrDiscardedIds() {
    return entries.stream().filter(entry -> entry.fate() == Fate.REPLAYED).map(Entry::id).toList();
  }

  /** Describes the counts, for the log of changes. */
  @Override
  public String toString() {
    if (request.action().discards()) {
      return count(Fate.REPLAYED) + " discarded";
    }
    return countsByFate.isEmpty() ? "0 replayed" : countsByFate.toString();
  }

  DiscardReport discardReport(
      boolean dryRun, DeadLetterPassResult ending, @Nullable String warning) {
    ending.losses().forEach(this::recordLoss);
    return new DiscardReport(
        dryRun,
        count(Fate.REPLAYED),
        replayedOrDiscardedIds(),
        unacknowledgedCount,
        ending.isComplete(),
        ending.endReason(),
        ending.failureOrWarning() == null ? warning : ending.failureOrWarning(),
        losses);
  }

  ReplayReport replayReport(boolean dryRun, DeadLetterPassResult ending, List<String> warnings) {
    ending.losses().forEach(this::recordLoss);
    List<String> all = new ArrayList<>(warnings);
    Optional.ofNullable(ending.uncertainEndWarning()).ifPresent(all::add);
    Optional.ofNullable(firstRefusal).ifPresent(all::add);
    Optional.ofNullable(firstTopicOfAmbiguousLetter)
        .map(this::describeAmbiguousLetters)
        .ifPresent(all::add);
    return new ReplayReport(
        dryRun,
        countsByFate,
        entries,
        unacknowledgedCount,
        ending.endReason(),
        ending.failureText(),
        losses,
        outOfOrderCount,
        ending.isComplete(),
        all);
  }

  private String describeAmbiguousLetters(String firstTopic) {
    return ("Some letters stay, because an older version stored them with the topic of an earlier"
            + " failure, such as %1$s. Name the topic on which %2$s failed by --to-topic or"
            + " toTopic(…). But if %2$s filters by the header bowline-dead-group, it would skip"
            + " them there: then name %1$s, and add --all-groups or toAllGroups()")
        .formatted(LogSafeText.formatName(firstTopic), request.group());
  }
}
