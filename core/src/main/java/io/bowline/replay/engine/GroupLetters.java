// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.engine.ChangeLog;
import io.bowline.engine.Durations;
import io.bowline.message.Received;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.replay.DiscardReport;
import io.bowline.replay.ReplayProgress;
import io.bowline.replay.ReplayReport;
import io.bowline.replay.ReplayReport.Entry;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.transport.Connected;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.ExpiringPositions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Carries out one request to read, summarise, replay or discard the dead letters of a group, in one
 * or more passes over their topic. Confined to one thread.
 */
public final class GroupLetters {
  private static final int MAX_LOGGED_IDS = 100;

  private final Connected broker;
  private final Selection selection;
  private final ReplayLimits limits;
  private final Consumer<ReplayProgress> progressListener;
  private final RunTime timeBudget;
  private final LetterScan scan;

  /**
   * The warning that replayed or discarded letters may return, since the group's position was not
   * recorded; null if they cannot.
   */
  private @Nullable String unrecordedPositionWarning;

  public GroupLetters(
      Connected broker,
      Selection selection,
      ReplayLimits limits,
      Consumer<ReplayProgress> progressListener) {
    this.broker = broker;
    this.selection = selection;
    this.limits = limits;
    this.progressListener = progressListener;
    this.timeBudget = new RunTime(broker.machine(), limits.timeout());
    this.scan = new LetterScan(broker.transport(), selection, limits, timeBudget, progressListener);
  }

  public DeadLetterSummary read(Consumer<Received> reader) {
    CauseCounts counts = new CauseCounts();
    scan.allowUnknownPosition();
    return toSummary(counts, scan.read(countingVisitor(counts, reader)));
  }

  /**
   * Counts the dead letters by cause. That needs only one pass in most cases, unless the user's
   * code must see each letter once.
   */
  public DeadLetterSummary summary() {
    if (selection.criteria().runsUserCode()) {
      return read(letter -> {});
    }
    CauseCounts counts = new CauseCounts();
    scan.allowUnknownPosition();
    return toSummary(
        counts, scan.readInOnePassIfPossible(countingVisitor(counts, letter -> {}), counts::clear));
  }

  private Predicate<Received> countingVisitor(CauseCounts counts, Consumer<Received> reader) {
    return letter -> {
      if (!selection.isOfOtherGroup(letter) && selection.criteria().test(letter)) {
        reader.accept(letter);
        counts.add(letter);
      }
      return counts.totalLetters() < limits.maxLetters();
    };
  }

  private DeadLetterSummary toSummary(CauseCounts counts, Ending ending) {
    String unknown = ending.isComplete() ? scan.describeUnknownGroup() : null;
    if (unknown != null) {
      throw new TransportException(Verdict.REFUSED, unknown);
    }
    String trouble = ending.failureOrWarning();
    return new DeadLetterSummary(
        counts.totalLetters(),
        counts.largestCauses(),
        ending.isComplete(),
        ending.end(),
        trouble == null ? scan.unknownPositionWarning() : trouble,
        ending.losses());
  }

  /** Replays, or reports what that would do. */
  public ReplayReport replay(String operator, Consumer<Entry> results) {
    ReplayTally tally = new ReplayTally(selection, results);
    Ending ending = runWithChangeLog(operator, tally);
    List<String> warnings = new ArrayList<>();
    if (!selection.change().onlyToGroup()) {
      warnings.addAll(
          OtherGroups.warnThatReplayReachesOthers(
              broker.transport().admin(), tally.replayTargetTopics(), selection.group()));
    }
    Optional.ofNullable(unrecordedPositionWarning).ifPresent(warnings::add);
    return tally.replayReport(limits.dryRun(), ending, warnings);
  }

  /** Discards, or reports what that would do. */
  public DiscardReport discard(String operator, Consumer<String> onDiscardedId) {
    ReplayTally tally = new ReplayTally(selection, entry -> onDiscardedId.accept(entry.id()));
    Ending ending = runWithChangeLog(operator, tally);
    return tally.discardReport(limits.dryRun(), ending, unrecordedPositionWarning);
  }

  private Ending runWithChangeLog(String operator, ReplayTally tally) {
    if (limits.dryRun()) {
      return dryRun(tally);
    }
    writeChangeLog(operator, "started");
    Ending ending;
    try {
      ending = replayOrDiscard(tally, true);
    } catch (RuntimeException failed) {
      writeChangeLog(operator, "failed");
      throw failed;
    }
    List<String> ids = tally.replayedOrDiscardedIds().stream().limit(MAX_LOGGED_IDS).toList();
    String end =
        ending.end() == ReplayReport.End.LIMIT ? "at the requested number" : ending.end().name();
    writeChangeLog(operator, "ended %s with %s, the first: %s".formatted(end, tally, ids));
    return ending;
  }

  private void writeChangeLog(String operator, String state) {
    ChangeLog.logOperatorAction(
        operator, broker.machine().clock().instant(), selection + " " + state);
  }

  private Ending dryRun(ReplayTally tally) {
    return failIfGroupUnknown(
        scan.read(
            letter -> {
              tally.add(letter, selection.decideFate(letter));
              return tally.count(Fate.REPLAYED) < limits.maxLetters();
            }));
  }

  private Ending failIfGroupUnknown(Ending ending) {
    String unknown = ending.isComplete() ? scan.describeUnknownGroup() : null;
    return unknown == null ? ending : ending.withFailure(unknown);
  }

  /**
   * Searches the dead letters, and replays or discards the selected ones.
   *
   * @param mayRestorePositions whether a position that the broker has forgotten is restored first.
   *     The search is then repeated, since it has counted letters that are settled
   */
  private Ending replayOrDiscard(ReplayTally tally, boolean mayRestorePositions) {
    int lanes = broker.transport().lanes(selection.topic());
    Marks marks = new Marks(selection, broker.transport());
    Survey survey = new Survey(selection, marks);
    Optional<Ending> searched =
        scan.browseAllRecords(
                delivery -> {
                  Received record = delivery.asReceived();
                  if (marks.isUnsettledLetter(record)) {
                    scan.noteGroup(record);
                  }
                  survey.add(delivery, record);
                })
            .map(this::failIfGroupUnknown);
    if (searched.isEmpty()) {
      return replayAndWriteBackRest(
          new ReplayRun.Start(lanes, scan.awaitRecordCount(), marks, false), tally);
    }
    Ending found = searched.get();
    if (!found.isComplete()) {
      return found;
    }
    Optional<PositionMarks> position =
        broker
            .transport()
            .capability(ExpiringPositions.class)
            .map(expiring -> new PositionMarks(broker, expiring, selection, marks));
    if (mayRestorePositions
        && position.filter(PositionMarks::restoreForgottenPositions).isPresent()) {
      found.losses().forEach(tally::recordLoss);
      return replayOrDiscard(tally, false);
    }
    Ending ending = settleInPlaceOrWriteBack(found, survey, lanes, marks, tally);
    Duration left = Durations.min(timeBudget.remainingTime(), limits.arrivalTimeout());
    unrecordedPositionWarning =
        position.flatMap(marked -> marked.savePositionInTopic(left)).orElse(null);
    return ending;
  }

  private Ending settleInPlaceOrWriteBack(
      Ending searchResult, Survey survey, int lanes, Marks marks, ReplayTally tally) {
    if (survey.isEmpty() && searchResult.losses().isEmpty()) {
      return searchResult;
    }
    searchResult.losses().forEach(tally::recordLoss);
    if (!survey.prefersTombstonesToWriteBack()) {
      boolean lost = !searchResult.losses().isEmpty();
      return replayAndWriteBackRest(
          new ReplayRun.Start(lanes, survey.countdown(), marks, lost), tally);
    }
    try (LetterSender sender = new LetterSender(broker, selection, tally)) {
      return new MarkingRun(broker, selection, limits, timeBudget, marks, tally, sender).run(scan);
    }
  }

  private Ending replayAndWriteBackRest(ReplayRun.Start start, ReplayTally tally) {
    try (LetterSender sender = new LetterSender(broker, selection, tally)) {
      return new ReplayRun(
              broker, limits, timeBudget, selection, sender, start, tally, progressListener)
          .run(timeBudget.remainingTime());
    }
  }
}
