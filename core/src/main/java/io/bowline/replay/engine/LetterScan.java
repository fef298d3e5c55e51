// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.replay.ReplayProgress;
import io.bowline.replay.ReplayProgress.Step;
import io.bowline.replay.ReplayReport.End;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Delivery;
import io.bowline.transport.Provisioning.Part;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads through the dead letters of a group without acknowledging any. Confined to one thread. */
final class LetterScan {
  private static final Logger log = LoggerFactory.getLogger(LetterScan.class);
  private static final int MAX_GROUPS_IN_ERROR = 10;

  private final Transport transport;
  private final BrokerAdmin admin;
  private final Selection selection;
  private final ReplayLimits limits;
  private final RunTime timeBudget;
  private final Consumer<ReplayProgress> progressListener;
  private final Set<String> otherGroups = new TreeSet<>();
  private boolean groupIsKnown;
  private boolean requiresReplayGroupPosition = true;

  /** Why all retained letters are read, instead of those after the position of the replays. */
  private @Nullable String unknownPositionWarning;

  LetterScan(
      Transport transport,
      Selection selection,
      ReplayLimits limits,
      RunTime timeBudget,
      Consumer<ReplayProgress> progressListener) {
    this.transport = transport;
    this.admin = transport.admin();
    this.selection = selection;
    this.limits = limits;
    this.timeBudget = timeBudget;
    this.progressListener = progressListener;
  }

  /** Passes all records to a visitor; empty if the broker cannot do that without a member. */
  Optional<Ending> browseAllRecords(Consumer<Delivery> visitor) {
    return openCursor()
        .map(
            cursor ->
                readAndCloseCursor(
                    cursor,
                    Step.SEARCHING,
                    record -> {
                      visitor.accept(record);
                      return true;
                    }));
  }

  /** Passes the letters of all groups to a visitor, as long as it returns true. */
  Ending read(Predicate<Received> visitor) {
    Marks marks = new Marks(selection, transport);
    return browseAllRecords(marks::recordIfTombstone)
        .map(searched -> readIfSearchCompleted(searched, marks, visitor))
        .orElseGet(() -> readAsMember(marks, visitor));
  }

  /**
   * As {@link #read(Predicate)}, but visits the letters while it searches for tombstones, which
   * saves the second pass if there are none.
   *
   * @param undoVisits undoes all visits, since some may have been of settled letters
   */
  Ending readInOnePassIfPossible(Predicate<Received> visitor, Runnable undoVisits) {
    Marks marks = new Marks(selection, transport);
    Predicate<Delivery> letters = toLetterVisitor(marks, visitor);
    AtomicBoolean wanted = new AtomicBoolean(true);
    Optional<Ending> searched =
        browseAllRecords(
            record -> {
              marks.recordIfTombstone(record);
              if (!marks.mayHaveSeenSettledLetters() && wanted.get() && !letters.test(record)) {
                wanted.set(false);
              }
            });
    if (searched.isEmpty()) {
      return readAsMember(marks, visitor);
    }
    Ending first = searched.get();
    groupIsKnown |= !marks.isEmpty();
    if (first.isComplete() && !marks.mayHaveSeenSettledLetters()) {
      return wanted.get() ? first : new Ending(End.LIMIT, null, null, first.losses());
    }
    undoVisits.run();
    return readIfSearchCompleted(first, marks, visitor);
  }

  private Ending readIfSearchCompleted(
      Ending searchResult, Marks marks, Predicate<Received> visitor) {
    return searchResult.isComplete() ? read(marks, Step.READING, visitor) : searchResult;
  }

  private Ending readAsMember(Marks marks, Predicate<Received> visitor) {
    RemainingRecords countdown = awaitRecordCount();
    groupIsKnown = true; // the group was counted, or is about to be created
    MemberCursor member = new MemberCursor(transport, selection, limits, timeBudget, countdown);
    Ending read = readAndCloseCursor(member, Step.READING, toLetterVisitor(marks, visitor));
    return read.end() == End.DONE
        ? new Ending(End.DONE, null, countdown.uncertainEndWarning(), read.losses())
        : read;
  }

  /**
   * Reads the unsettled dead letters in a second pass, after {@link #browseAllRecords} has found
   * the tombstones of the settled ones.
   */
  Ending read(Marks marks, Step step, Predicate<Received> visitor) {
    groupIsKnown |= !marks.isEmpty();
    BacklogCursor cursor =
        openCursor()
            .orElseThrow(
                () ->
                    new TransportException(
                        Verdict.REFUSED,
                        "Group %s was deleted or changed while it was read: try again"
                            .formatted(selection.readingGroup())));
    return readAndCloseCursor(cursor, step, toLetterVisitor(marks, visitor));
  }

  /**
   * Allows all retained dead letters to be read if the broker refuses to say how far replays have
   * come. Only for callers that change nothing.
   */
  void allowUnknownPosition() {
    requiresReplayGroupPosition = false;
  }

  /** Why the letters that were read may include settled ones; null if they do not. */
  @Nullable String unknownPositionWarning() {
    return unknownPositionWarning;
  }

  private Optional<BacklogCursor> openCursor() {
    if (unknownPositionWarning != null) {
      return admin.browse(selection.topic());
    }
    try {
      return admin.browse(selection.topic(), selection.readingGroup());
    } catch (TransportException failed) {
      if (requiresReplayGroupPosition || failed.verdict() != Verdict.REFUSED) {
        throw failed;
      }
      BacklogCursor all = admin.browse(selection.topic()).orElseThrow(() -> failed);
      groupIsKnown = true; // the broker would not say whether it knows the group either
      unknownPositionWarning =
          "Dead letters that were already replayed or discarded may be included, and others may appear twice, because the position of group %s cannot be read. %s"
              .formatted(selection.readingGroup(), failed.getMessage());
      log.warn("{}", unknownPositionWarning);
      return Optional.of(all);
    }
  }

  private Predicate<Delivery> toLetterVisitor(Marks marks, Predicate<Received> visitor) {
    return record -> {
      Received letter = record.asReceived();
      if (!marks.isUnsettledLetter(letter)) {
        return true;
      }
      noteGroup(letter);
      return visitor.test(letter);
    };
  }

  private Ending readAndCloseCursor(BacklogCursor cursor, Step step, Predicate<Delivery> visitor) {
    try (cursor) {
      try {
        return new Ending(
            readCursor(cursor, step, visitor), null, null, List.copyOf(cursor.losses()));
      } catch (RuntimeException broken) {
        log.debug("Reading the dead letters of {} stops", selection.topic(), broken);
        return new Ending(End.TROUBLE, describeFailure(broken), null, List.copyOf(cursor.losses()));
      }
    }
  }

  private static String describeFailure(RuntimeException broken) {
    if (Thread.currentThread().isInterrupted()) {
      return "the thread that reads was interrupted";
    }
    return broken instanceof TransportException
        ? String.valueOf(broken.getMessage())
        : "the selection or a listener failed: " + broken;
  }

  private End readCursor(BacklogCursor cursor, Step step, Predicate<Delivery> visitor) {
    long total = cursor.size();
    return CursorPass.read(
        cursor,
        timeBudget::isOver,
        visitor,
        done -> progressListener.accept(new ReplayProgress(step, done, total)));
  }

  /**
   * Asks the broker for the number of records, once no other member holds some.
   *
   * @throws TransportException REFUSED if one still does after a wait, or if a count is needed and
   *     refused
   */
  RemainingRecords awaitRecordCount() {
    long since = timeBudget.nowNanos();
    while (true) {
      if (!isHeldByOtherMember()) {
        RemainingRecords counted = countdownFromBacklog();
        if (!isHeldByOtherMember()) {
          return counted;
        }
      }
      if (timeBudget.isOver()
          || timeBudget.hasPassed(since, limits.takeoverTimeout())
          || !timeBudget.pauseBeforeRetry()) {
        throw new TransportException(
            Verdict.REFUSED,
            "The dead letters of %s cannot be counted while another member of group %s reads them. Try again when it has ended"
                .formatted(selection.topic(), selection.readingGroup()));
      }
    }
  }

  private boolean isHeldByOtherMember() {
    return admin.holdsUncounted(selection.topic(), selection.readingGroup());
  }

  private RemainingRecords countdownFromBacklog() {
    try {
      return RemainingRecords.of(admin.backlog(selection.topic(), selection.readingGroup()));
    } catch (TransportException uncounted) {
      if (limits.requiresBrokerCount()
          || (limits.dryRun() && limits.requiresKnownGroup() && isReadingGroupMissing())) {
        throw new TransportException(
            uncounted.verdict(),
            "The dead letters of %s are read as group %s, for which they cannot be counted: %s"
                .formatted(selection.group(), selection.readingGroup(), uncounted.getMessage()),
            uncounted);
      }
      return RemainingRecords.unknown(String.valueOf(uncounted.getMessage()));
    }
  }

  /** Whether joining would create the reading group; false if the broker does not say. */
  private boolean isReadingGroupMissing() {
    TopicSpec spec =
        TopicSpec.of(selection.topic())
            .lanes(transport.lanes(selection.topic()))
            .groups(selection.readingGroup());
    try {
      return !admin.plan(spec).parts(Part.State.MISSING).isEmpty();
    } catch (TransportException unknown) {
      log.debug("Whether group {} exists is not known", selection.readingGroup(), unknown);
      return false;
    }
  }

  /** Notes the group of a letter, for {@link #describeUnknownGroup}. */
  void noteGroup(Received letter) {
    if (!selection.isOfOtherGroup(letter)) {
      groupIsKnown = true;
    } else if (otherGroups.size() < MAX_GROUPS_IN_ERROR) {
      otherGroups.add(letter.headers().getOrDefault(DeadLetterHeaders.GROUP, ""));
    }
  }

  /** After a complete pass: the error if neither a letter nor the broker knows the group. */
  @Nullable String describeUnknownGroup() {
    if (groupIsKnown
        || !limits.requiresKnownGroup()
        || isGroupKnownToBroker(selection.readingGroup())
        || isGroupKnownToBroker(selection.group())) {
      return null;
    }
    return "The broker does not know group %s, and no dead letter in %s names it. Check its name%s"
        .formatted(
            selection.group(),
            selection.topic(),
            otherGroups.isEmpty() ? "" : "; there are dead letters of " + otherGroups);
  }

  /**
   * Whether the broker knows the group. A refusal counts as no, since an operator may have no
   * permission for the group that failed.
   */
  private boolean isGroupKnownToBroker(String group) {
    try {
      return admin.knowsGroup(selection.topic(), group);
    } catch (TransportException failed) {
      if (failed.verdict() != Verdict.REFUSED) {
        throw failed;
      }
      return false;
    }
  }
}
