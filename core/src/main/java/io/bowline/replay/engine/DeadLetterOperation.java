// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.engine.ChangeLog;
import io.bowline.engine.Durations;
import io.bowline.id.UuidV7Ids;
import io.bowline.message.Received;
import io.bowline.message.engine.ReplayRuns;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.replay.DiscardReport;
import io.bowline.replay.ReplayProgress;
import io.bowline.replay.ReplayReport;
import io.bowline.replay.ReplayReport.Entry;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.Connected;
import io.bowline.transport.engine.ExpiredPositionRecovery;
import io.bowline.transport.engine.LogTrimming;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Carries out one request to read, summarise, replay or discard the dead letters of a group, in one
 * or more passes over their topic. Confined to one thread.
 */
public final class DeadLetterOperation {
  private static final int MAX_LOGGED_IDS = 100;

  private final Connected broker;
  private final ReplayRequest request;
  private final ReplayLimits limits;
  private final LetterRecordUpdater records;
  private final Consumer<ReplayProgress> progressListener;
  private final ReplayTimeBudget timeBudget;
  private final DeadLetterScanner scan;

  /**
   * The warning that replayed or discarded letters may return, since the group's position was not
   * recorded; null if they cannot.
   */
  private @Nullable String unrecordedPositionWarning;

  public DeadLetterOperation(
      Connected broker,
      ReplayRequest request,
      ReplayLimits limits,
      LetterRecordUpdater records,
      Consumer<ReplayProgress> progressListener) {
    this.broker = broker;
    this.request = request;
    this.limits = limits;
    this.records = records;
    this.progressListener = progressListener;
    this.timeBudget = new ReplayTimeBudget(broker.machine(), limits.timeout());
    this.scan =
        new DeadLetterScanner(
            broker.transport(),
            request,
            limits,
            timeBudget,
            progressListener,
            this::readAndWriteBack);
  }

  public DeadLetterSummary read(Consumer<Received> reader) {
    DeadLetterCauseCounter counts = new DeadLetterCauseCounter();
    scan.allowUnknownPosition();
    return toSummary(counts, scan.read(countingVisitor(counts, reader)));
  }

  /**
   * Counts the dead letters by cause. That needs only one pass in most cases, unless the user's
   * code must see each letter once.
   */
  public DeadLetterSummary summary() {
    if (request.criteria().runsUserCode()) {
      return read(_ -> {});
    }
    DeadLetterCauseCounter counts = new DeadLetterCauseCounter();
    scan.allowUnknownPosition();
    return toSummary(
        counts, scan.readInOnePassIfPossible(countingVisitor(counts, _ -> {}), counts::clear));
  }

  private Predicate<Received> countingVisitor(
      DeadLetterCauseCounter counts, Consumer<Received> reader) {
    return letter -> {
      if (!request.isOfOtherGroup(letter) && request.criteria().test(letter)) {
        reader.accept(letter);
        counts.add(letter);
      }
      return counts.totalLetters() < limits.maxLetters();
    };
  }

  private DeadLetterSummary toSummary(DeadLetterCauseCounter counts, DeadLetterPassResult ending) {
    String unknown = ending.isComplete() ? scan.describeUnknownGroup() : null;
    if (unknown != null) {
      throw new TransportException(Verdict.REFUSED, unknown);
    }
    String trouble = ending.failureOrWarning();
    if (trouble == null) {
      trouble = scan.unknownPositionWarning();
    }
    return new DeadLetterSummary(
        counts.totalLetters(),
        counts.largestCauses(),
        ending.isComplete(),
        ending.endReason(),
        trouble == null ? scan.describeOrdinaryTopic() : trouble,
        ending.losses());
  }

  /** Replays, or reports what that would do. */
  public ReplayReport replay(String operator, Consumer<Entry> results) {
    ReplayResultCollector tally = new ReplayResultCollector(request, results);
    DeadLetterPassResult ending = runWithChangeLog(operator, tally);
    List<String> warnings =
        new ArrayList<>(
            OtherGroups.warnThatReplayReachesOthers(
                broker.transport().admin(), tally.replayTargetTopics(), request.group()));
    Optional.ofNullable(unrecordedPositionWarning).ifPresent(warnings::add);
    tally.describeOldLetters(broker.machine().newClock().instant()).ifPresent(warnings::add);
    return tally.replayReport(limits.dryRun(), ending, warnings);
  }

  /** Discards, or reports what that would do. */
  public DiscardReport discard(String operator, Consumer<String> onDiscardedId) {
    ReplayResultCollector tally =
        new ReplayResultCollector(request, entry -> onDiscardedId.accept(entry.id()));
    DeadLetterPassResult ending = runWithChangeLog(operator, tally);
    return tally.discardReport(limits.dryRun(), ending, unrecordedPositionWarning);
  }

  private DeadLetterPassResult runWithChangeLog(String operator, ReplayResultCollector tally) {
    if (limits.dryRun()) {
      return dryRun(tally);
    }
    writeChangeLog(operator, "started");
    DeadLetterPassResult ending;
    try {
      ending = refuseAmbiguousCorrection(tally).orElseGet(() -> replayOrDiscard(tally, true));
    } catch (RuntimeException failed) {
      writeChangeLog(operator, "failed");
      throw failed;
    }
    List<String> ids = tally.replayedOrDiscardedIds().stream().limit(MAX_LOGGED_IDS).toList();
    String end =
        ending.endReason() == ReplayReport.End.LIMIT
            ? "at the requested number"
            : ending.endReason().name();
    String firstIds = ids.isEmpty() ? "" : ", the first: " + ids;
    writeChangeLog(operator, "ended %s with %s%s".formatted(end, tally, firstIds));
    if (ending.endReason() == ReplayReport.End.DONE
        || ending.endReason() == ReplayReport.End.LIMIT) {
      trimTopic();
    }
    return ending;
  }

  private void trimTopic() {
    broker
        .transport()
        .capability(LogTrimming.class)
        .map(trimming -> new DeadLetterTrimmer(broker.transport(), trimming, request, timeBudget))
        .ifPresent(DeadLetterTrimmer::trim);
  }

  private void writeChangeLog(String operator, String state) {
    ChangeLog.logOperatorAction(
        operator, broker.machine().newClock().instant(), request + " " + state);
  }

  private DeadLetterPassResult dryRun(ReplayResultCollector tally) {
    CorrectionTargetCheck targets = new CorrectionTargetCheck();
    List<String> refusals = new ArrayList<>();
    DeadLetterPassResult read =
        scan.read(letter -> {
          Fate fate = request.decideFate(letter);
          if (fate == Fate.REPLAYED) {
            records.check(request, letter).ifPresent(refusals::add);
          }
          if (!refusals.isEmpty()) {
            return false;
          }
          if (fate == Fate.REPLAYED && request.isCorrection()) {
            targets.add(letter);
          }
          if (targets.foundDifferentMessage()) {
            tally.forgetLetters();
            return false;
          }
          tally.add(letter, fate);
          return tally.count(Fate.REPLAYED) < limits.maxLetters();
        });
    return refusals.isEmpty()
        ? failIfNameIsWrong(targets.failIfLettersDiffer(read), tally)
        : read.withFailure(refusals.getFirst());
  }

  /** The end of a correction whose letters differ, or could not all be compared. */
  private Optional<DeadLetterPassResult> refuseAmbiguousCorrection(ReplayResultCollector tally) {
    if (!request.isCorrection() || limits.maxLetters() == 1) {
      return Optional.empty();
    }
    // The user's condition may have a state, so it sees a letter twice only if the letters differ.
    DeadLetterCriteria criteria = request.criteria();
    CorrectionTargetCheck targets = new CorrectionTargetCheck();
    DeadLetterPassResult pass = compareLetters(criteria::matchesBuiltInConditions, targets, tally);
    if (targets.foundDifferentMessage() && criteria.runsUserCode()) {
      targets = new CorrectionTargetCheck();
      pass = compareLetters(criteria, targets, tally);
    }
    return Optional.of(targets.failIfLettersDiffer(pass))
        .filter(result -> result.endReason() != ReplayReport.End.DONE);
  }

  /**
   * Passes the group's matching letters to the check, and keeps all letters. Where the broker has
   * no cursor, they are written back: a dry run may not see all of them there, and returning them
   * counts against a delivery limit.
   */
  private DeadLetterPassResult compareLetters(
      Predicate<Received> matches, CorrectionTargetCheck targets, ReplayResultCollector tally) {
    Consumer<Received> compare =
        letter -> {
          if (!request.isOfOtherGroup(letter) && matches.test(letter)) {
            targets.add(letter);
          }
        };
    return scan.browseLetters(
            letter -> {
              compare.accept(letter);
              return true;
            })
        .orElseGet(
            () -> writeBackAll(UuidV7Ids.system().next(), scan.awaitRecordCount(), compare, tally));
  }

  /** Looks at the letters where the broker may drop those that a reader returns. */
  private DeadLetterPassResult readAndWriteBack(
      DeadLetterCountdown countdown, Predicate<Received> visitor) {
    AtomicBoolean wantsMore = new AtomicBoolean(true);
    ReplayResultCollector tally = new ReplayResultCollector(request, _ -> {});
    DeadLetterPassResult pass =
        writeBackAll(
            ReplayRuns.markAsLook(UuidV7Ids.system().next()),
            countdown,
            letter -> wantsMore.set(wantsMore.get() && visitor.test(letter)),
            tally);
    return new DeadLetterPassResult(
        wantsMore.get() || pass.endReason() == ReplayReport.End.TROUBLE
            ? pass.endReason()
            : ReplayReport.End.LIMIT,
        pass.failureText(),
        pass.uncertainEndWarning(),
        tally.losses());
  }

  private DeadLetterPassResult writeBackAll(
      String runId,
      DeadLetterCountdown countdown,
      Consumer<Received> visitor,
      ReplayResultCollector tally) {
    WriteBackReplayPass.StartState start =
        new WriteBackReplayPass.StartState(
            broker.transport().lanes(request.topic()),
            countdown,
            new DeadLetterMarks(request, broker.transport()),
            false);
    DeadLetterPassResult pass =
        replayAndWriteBackRest(
            request.selectingNothing(runId, visitor),
            start,
            tally,
            now ->
                progressListener.accept(
                    new ReplayProgress(ReplayProgress.Step.READING, now.done(), now.total())));
    tally.forgetLetters();
    return pass;
  }

  private DeadLetterPassResult failIfNameIsWrong(
      DeadLetterPassResult ending, ReplayResultCollector tally) {
    String wrong =
        ending.isComplete()
            ? Optional.ofNullable(scan.describeOrdinaryTopic())
                .orElseGet(scan::describeUnknownGroup)
            : null;
    if (wrong == null) {
      return ending;
    }
    tally.forgetLetters();
    return ending.withFailure(wrong);
  }

  /**
   * Searches the dead letters, and replays or discards the selected ones.
   *
   * @param mayRestorePositions whether a position that the broker has forgotten is restored first.
   *     The search is then repeated, since it has counted letters that are settled
   */
  private DeadLetterPassResult replayOrDiscard(
      ReplayResultCollector tally, boolean mayRestorePositions) {
    int lanes = broker.transport().lanes(request.topic());
    DeadLetterMarks marks = new DeadLetterMarks(request, broker.transport());
    ReplayStrategyChooser survey = new ReplayStrategyChooser(request, marks);
    Optional<DeadLetterPassResult> searched =
        scan.browseAllRecords(
                delivery -> {
                  Received record = delivery.asReceived();
                  if (marks.isUnsettledLetter(record)) {
                    scan.noteGroup(record);
                  }
                  survey.add(delivery, record);
                })
            .map(pass -> failIfNameIsWrong(pass, tally));
    if (searched.isEmpty()) {
      return replayAndWriteBackRest(
          request,
          new WriteBackReplayPass.StartState(lanes, scan.awaitRecordCount(), marks, false),
          tally,
          progressListener);
    }
    DeadLetterPassResult found = searched.get();
    if (!found.isComplete()) {
      return found;
    }
    Optional<ReplayPositionBackup> position =
        broker
            .transport()
            .capability(ExpiredPositionRecovery.class)
            .map(expiring -> new ReplayPositionBackup(broker, expiring, request, marks));
    if (mayRestorePositions
        && position.filter(ReplayPositionBackup::restoreForgottenPositions).isPresent()) {
      found.losses().forEach(tally::recordLoss);
      return replayOrDiscard(tally, false);
    }
    DeadLetterPassResult ending = settleInPlaceOrWriteBack(found, survey, lanes, marks, tally);
    Duration left = Durations.min(timeBudget.remainingTime(), limits.arrivalTimeout());
    unrecordedPositionWarning =
        position.flatMap(marked -> marked.savePositionInTopic(left)).orElse(null);
    return ending;
  }

  private DeadLetterPassResult settleInPlaceOrWriteBack(
      DeadLetterPassResult searchResult,
      ReplayStrategyChooser survey,
      int lanes,
      DeadLetterMarks marks,
      ReplayResultCollector tally) {
    if (survey.isEmpty() && searchResult.losses().isEmpty()) {
      return searchResult;
    }
    searchResult.losses().forEach(tally::recordLoss);
    if (!survey.prefersMarksToWriteBack()) {
      boolean lost = !searchResult.losses().isEmpty();
      return replayAndWriteBackRest(
          request,
          new WriteBackReplayPass.StartState(lanes, survey.countdown(), marks, lost),
          tally,
          progressListener);
    }
    try (ReplaySender sender = new ReplaySender(broker, request, records, tally)) {
      return new MarkingReplayPass(broker, request, limits, timeBudget, marks, tally, sender)
          .run(scan);
    }
  }

  private DeadLetterPassResult replayAndWriteBackRest(
      ReplayRequest selection,
      WriteBackReplayPass.StartState start,
      ReplayResultCollector tally,
      Consumer<ReplayProgress> progress) {
    try (ReplaySender sender = new ReplaySender(broker, selection, records, tally)) {
      return new WriteBackReplayPass(
              broker, limits, timeBudget, selection, sender, start, tally, progress)
          .run(timeBudget.remainingTime());
    }
  }
}
