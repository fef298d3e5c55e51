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

/** One request on the dead letters of a group: chooses its passes. Confined to one thread. */
public final class GroupLetters {
  private static final int MAX_LOGGED_IDS = 100;

  private final Connected broker;
  private final Selection selection;
  private final ReplayLimits limits;
  private final Consumer<ReplayProgress> progress;
  private final RunTime time;
  private final LetterScan scan;

  /**
   * The warning that replayed or discarded letters may return, since the group's position was not
   * recorded; null if they cannot.
   */
  private @Nullable String unrecorded;

  public GroupLetters(
      Connected broker,
      Selection selection,
      ReplayLimits limits,
      Consumer<ReplayProgress> progress) {
    this.broker = broker;
    this.selection = selection;
    this.limits = limits;
    this.progress = progress;
    this.time = new RunTime(broker.machine(), limits.timeout());
    this.scan = new LetterScan(broker.transport(), selection, limits, time, progress);
  }

  public DeadLetterSummary read(Consumer<Received> reader) {
    CauseCounts counts = new CauseCounts();
    scan.allowUnknownPosition();
    return summary(counts, scan.read(counting(counts, reader)));
  }

  /**
   * Counts the dead letters by cause. That needs only one pass in most cases, unless the user's
   * code must see each letter once.
   */
  public DeadLetterSummary summary() {
    if (selection.selected().runsUserCode()) {
      return read(letter -> {});
    }
    CauseCounts counts = new CauseCounts();
    scan.allowUnknownPosition();
    return summary(counts, scan.readRevocably(counting(counts, letter -> {}), counts::clear));
  }

  private Predicate<Received> counting(CauseCounts counts, Consumer<Received> reader) {
    return letter -> {
      if (!selection.isOfOtherGroup(letter) && selection.selected().test(letter)) {
        reader.accept(letter);
        counts.add(letter);
      }
      return counts.letters() < limits.limit();
    };
  }

  private DeadLetterSummary summary(CauseCounts counts, Ending ending) {
    String unknown = ending.isComplete() ? scan.unknownGroup() : null;
    if (unknown != null) {
      throw new TransportException(Verdict.REFUSED, unknown);
    }
    String trouble = ending.troubleOrDoubt();
    return new DeadLetterSummary(
        counts.letters(),
        counts.largest(),
        ending.isComplete(),
        ending.end(),
        trouble == null ? scan.caveat() : trouble,
        ending.losses());
  }

  /** Replays, or reports what that would do. */
  public ReplayReport replay(String who, Consumer<Entry> results) {
    ReplayTally tally = new ReplayTally(selection, results);
    Ending ending = logged(who, tally);
    List<String> warnings = new ArrayList<>();
    if (!selection.change().onlyToGroup()) {
      warnings.addAll(
          OtherGroups.warn(broker.transport().admin(), tally.topics(), selection.group()));
    }
    Optional.ofNullable(unrecorded).ifPresent(warnings::add);
    return tally.replayReport(limits.dryRun(), ending, warnings);
  }

  /** Discards, or reports what that would do. */
  public DiscardReport discard(String who, Consumer<String> ids) {
    ReplayTally tally = new ReplayTally(selection, entry -> ids.accept(entry.id()));
    Ending ending = logged(who, tally);
    return tally.discardReport(limits.dryRun(), ending, unrecorded);
  }

  private Ending logged(String who, ReplayTally tally) {
    if (limits.dryRun()) {
      return dryRun(tally);
    }
    record(who, "started");
    Ending ending;
    try {
      ending = change(tally, true);
    } catch (RuntimeException failed) {
      record(who, "failed");
      throw failed;
    }
    List<String> ids = tally.changedIds().stream().limit(MAX_LOGGED_IDS).toList();
    String end =
        ending.end() == ReplayReport.End.LIMIT ? "at the requested number" : ending.end().name();
    record(who, "ended %s with %s, the first: %s".formatted(end, tally, ids));
    return ending;
  }

  private void record(String who, String state) {
    ChangeLog.record(who, broker.machine().clock().instant(), selection + " " + state);
  }

  private Ending dryRun(ReplayTally tally) {
    return ofKnownGroup(
        scan.read(
            letter -> {
              tally.add(letter, selection.fate(letter));
              return tally.count(Fate.REPLAYED) < limits.limit();
            }));
  }

  private Ending ofKnownGroup(Ending ending) {
    String unknown = ending.isComplete() ? scan.unknownGroup() : null;
    return unknown == null ? ending : ending.failed(unknown);
  }

  /**
   * Searches the dead letters, and replays or discards the selected ones.
   *
   * @param mayRestore whether a position that the broker has forgotten is restored first. The
   *     search is then repeated, since it has counted letters that are settled
   */
  private Ending change(ReplayTally tally, boolean mayRestore) {
    int lanes = broker.transport().lanes(selection.topic());
    Marks marks = new Marks(selection, broker.transport());
    Survey survey = new Survey(selection, marks);
    Optional<Ending> searched =
        scan.search(
                delivery -> {
                  Received record = delivery.asReceived();
                  if (marks.isLetter(record)) {
                    scan.noteGroup(record);
                  }
                  survey.add(delivery, record);
                })
            .map(this::ofKnownGroup);
    if (searched.isEmpty()) {
      return writeBack(new ReplayRun.Start(lanes, scan.count(), marks, false), tally);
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
    if (mayRestore && position.filter(PositionMarks::restore).isPresent()) {
      found.losses().forEach(tally::missed);
      return change(tally, false);
    }
    Ending ending = changeFound(found, survey, lanes, marks, tally);
    Duration left = Durations.min(time.left(), limits.arrivalTimeout());
    unrecorded = position.flatMap(marked -> marked.record(left)).orElse(null);
    return ending;
  }

  private Ending changeFound(
      Ending found, Survey survey, int lanes, Marks marks, ReplayTally tally) {
    if (survey.isEmpty() && found.losses().isEmpty()) {
      return found;
    }
    found.losses().forEach(tally::missed);
    if (!survey.favoursMarks()) {
      boolean lost = !found.losses().isEmpty();
      return writeBack(new ReplayRun.Start(lanes, survey.countdown(), marks, lost), tally);
    }
    try (LetterSender sender = new LetterSender(broker, selection, tally)) {
      return new MarkingRun(broker, selection, limits, time, marks, tally, sender).run(scan);
    }
  }

  private Ending writeBack(ReplayRun.Start start, ReplayTally tally) {
    try (LetterSender sender = new LetterSender(broker, selection, tally)) {
      return new ReplayRun(broker, limits, time, selection, sender, start, tally, progress)
          .run(time.left());
    }
  }
}
