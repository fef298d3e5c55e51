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
import io.bowline.transport.engine.ExpiredPositionRecovery;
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
public final class DeadLetterOperation {
  private static final int MAX_LOGGED_IDS = 100;

  private final Connected broker;
  private final ReplayRequest request;
  private final ReplayLimits limits;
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
      Consumer<ReplayProgress> progressListener) {
    this.broker = broker;
    this.request = request;
    this.limits = limits;
    this.progressListener = progressListener;
    this.timeBudget = new ReplayTimeBudget(broker.machine(), limits.timeout());
    this.scan =
        new DeadLetterScanner(broker.transport(), request, limits, timeBudget, progressListener);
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
      return read(letter -> {});
    }
    DeadLetterCauseCounter counts = new DeadLetterCauseCounter();
    scan.allowUnknownPosition();
    return toSummary(
        counts, scan.readInOnePassIfPossible(countingVisitor(counts, letter -> {}), counts::clear));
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
    return new DeadLetterSummary(
        counts.totalLetters(),
        counts.largestCauses(),
        ending.isComplete(),
        ending.endReason(),
        trouble == null ? scan.unknownPositionWarning() : trouble,
        ending.losses());
  }

  /** Replays, or reports what that would do. */
  public ReplayReport replay(String operator, Consumer<Entry> results) {
    ReplayResultCollector tally = new ReplayResultCollector(request, results);
    List<String> warnings = new ArrayList<>();
    DeadLetterPassResult ending =
        refuseAmbiguousCorrection(warnings).orElseGet(() -> runWithChangeLog(operator, tally));
    if (!request.action().onlyToGroup()) {
      warnings.addAll(
          OtherGroups.warnThatReplayReachesOthers(
              broker.transport().admin(), tally.replayTargetTopics(), request.group()));
    }
    Optional.ofNullable(unrecordedPositionWarning).ifPresent(warnings::add);
    return tally.replayReport(limits.dryRun(), ending, warnings);
  }

  private Optional<DeadLetterPassResult> refuseAmbiguousCorrection(List<String> warnings) {
    if (request.action().correctedBody() == null) {
      return Optional.empty();
    }
    DeadLetterScanner dryRun =
        new DeadLetterScanner(
            broker.transport(), request, limits.asDryRun(), timeBudget, progressListener);
    return new CorrectionTargetCheck(request, limits.maxLetters())
        .findRefusal(dryRun, warnings::add);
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
      ending = replayOrDiscard(tally, true);
    } catch (RuntimeException failed) {
      writeChangeLog(operator, "failed");
      throw failed;
    }
    List<String> ids = tally.replayedOrDiscardedIds().stream().limit(MAX_LOGGED_IDS).toList();
    String end =
        ending.endReason() == ReplayReport.End.LIMIT
            ? "at the requested number"
            : ending.endReason().name();
    writeChangeLog(operator, "ended %s with %s, the first: %s".formatted(end, tally, ids));
    return ending;
  }

  private void writeChangeLog(String operator, String state) {
    ChangeLog.logOperatorAction(
        operator, broker.machine().clock().instant(), request + " " + state);
  }

  private DeadLetterPassResult dryRun(ReplayResultCollector tally) {
    return failIfGroupUnknown(
        scan.read(
            letter -> {
              tally.add(letter, request.decideFate(letter));
              return tally.count(Fate.REPLAYED) < limits.maxLetters();
            }));
  }

  private DeadLetterPassResult failIfGroupUnknown(DeadLetterPassResult ending) {
    String unknown = ending.isComplete() ? scan.describeUnknownGroup() : null;
    return unknown == null ? ending : ending.withFailure(unknown);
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
    DeadLetterTombstones marks = new DeadLetterTombstones(request, broker.transport());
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
            .map(this::failIfGroupUnknown);
    if (searched.isEmpty()) {
      return replayAndWriteBackRest(
          new WriteBackReplayPass.StartState(lanes, scan.awaitRecordCount(), marks, false), tally);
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
      DeadLetterTombstones marks,
      ReplayResultCollector tally) {
    if (survey.isEmpty() && searchResult.losses().isEmpty()) {
      return searchResult;
    }
    searchResult.losses().forEach(tally::recordLoss);
    if (!survey.prefersTombstonesToWriteBack()) {
      boolean lost = !searchResult.losses().isEmpty();
      return replayAndWriteBackRest(
          new WriteBackReplayPass.StartState(lanes, survey.countdown(), marks, lost), tally);
    }
    try (ReplaySender sender = new ReplaySender(broker, request, tally)) {
      return new TombstoneReplayPass(broker, request, limits, timeBudget, marks, tally, sender)
          .run(scan);
    }
  }

  private DeadLetterPassResult replayAndWriteBackRest(
      WriteBackReplayPass.StartState start, ReplayResultCollector tally) {
    try (ReplaySender sender = new ReplaySender(broker, request, tally)) {
      return new WriteBackReplayPass(
              broker, limits, timeBudget, request, sender, start, tally, progressListener)
          .run(timeBudget.remainingTime());
    }
  }
}
