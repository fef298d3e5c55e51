// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.engine.LogSafeText;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.engine.ReplayGroups;
import io.bowline.replay.ReplayProgress;
import io.bowline.replay.ReplayProgress.Step;
import io.bowline.replay.ReplayReport.End;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Delivery;
import io.bowline.transport.LetterQueues;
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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads through the dead letters of a group, and keeps all of them. Confined to one thread. */
final class DeadLetterScanner {
  private static final Logger log = LoggerFactory.getLogger(DeadLetterScanner.class);
  private static final int MAX_GROUPS_IN_ERROR = 10;

  private final Transport transport;
  private final BrokerAdmin admin;
  private final ReplayRequest request;
  private final ReplayLimits limits;
  private final ReplayTimeBudget timeBudget;
  private final Consumer<ReplayProgress> progressListener;
  private final WritingReader writingReader;
  private final Set<String> otherGroups = new TreeSet<>();
  private boolean groupIsKnown;
  private boolean hasSeenRecord;
  private boolean isDeadLetterTopic;
  private boolean requiresReplayGroupPosition = true;

  /** Why all retained letters are read, instead of those after the position of the replays. */
  private @Nullable String unknownPositionWarning;

  /** Passes the letters to a visitor, and writes all of them back to their topic. */
  interface WritingReader {
    DeadLetterPassResult read(DeadLetterCountdown countdown, Predicate<Received> visitor);
  }

  DeadLetterScanner(
      Transport transport,
      ReplayRequest request,
      ReplayLimits limits,
      ReplayTimeBudget timeBudget,
      Consumer<ReplayProgress> progressListener,
      WritingReader writingReader) {
    this.writingReader = writingReader;
    this.transport = transport;
    this.admin = transport.admin();
    this.request = request;
    this.limits = limits;
    this.timeBudget = timeBudget;
    this.progressListener = progressListener;
  }

  /** Passes all records to a visitor; empty if the broker cannot do that without a member. */
  Optional<DeadLetterPassResult> browseAllRecords(Consumer<Delivery> visitor) {
    return openCursor()
        .map(cursor ->
            readAndCloseCursor(
                cursor,
                Step.SEARCHING,
                record -> {
                  visitor.accept(record);
                  return true;
                }));
  }

  /** Passes the letters of all groups to a visitor, as long as it returns true. */
  DeadLetterPassResult read(Predicate<Received> visitor) {
    return browseLetters(visitor)
        .orElseGet(() -> readAsMember(new DeadLetterMarks(request, transport), visitor));
  }

  /** As {@link #read(Predicate)}; empty if the broker cannot do that without a member. */
  Optional<DeadLetterPassResult> browseLetters(Predicate<Received> visitor) {
    DeadLetterMarks marks = new DeadLetterMarks(request, transport);
    return browseAllRecords(marks::recordIfMark)
        .map(searched -> readIfSearchCompleted(searched, marks, visitor));
  }

  /**
   * As {@link #read(Predicate)}, but visits the letters while it searches for marks, which saves
   * the second pass if there are none.
   *
   * @param undoVisits undoes all visits, since some may have been of settled letters
   */
  DeadLetterPassResult readInOnePassIfPossible(Predicate<Received> visitor, Runnable undoVisits) {
    DeadLetterMarks marks = new DeadLetterMarks(request, transport);
    Predicate<Delivery> letters = toLetterVisitor(marks, visitor);
    AtomicBoolean wanted = new AtomicBoolean(true);
    Optional<DeadLetterPassResult> searched =
        browseAllRecords(record -> {
          marks.recordIfMark(record);
          if (!marks.mayHaveSeenSettledLetters() && wanted.get() && !letters.test(record)) {
            wanted.set(false);
          }
        });
    if (searched.isEmpty()) {
      return readAsMember(marks, visitor);
    }
    DeadLetterPassResult first = searched.get();
    groupIsKnown |= !marks.isEmpty();
    if (first.isComplete() && !marks.mayHaveSeenSettledLetters()) {
      return wanted.get() ? first : new DeadLetterPassResult(End.LIMIT, null, null, first.losses());
    }
    undoVisits.run();
    return readIfSearchCompleted(first, marks, visitor);
  }

  private DeadLetterPassResult readIfSearchCompleted(
      DeadLetterPassResult searchResult, DeadLetterMarks marks, Predicate<Received> visitor) {
    return searchResult.isComplete() ? read(marks, Step.READING, visitor) : searchResult;
  }

  private DeadLetterPassResult readAsMember(DeadLetterMarks marks, Predicate<Received> visitor) {
    DeadLetterCountdown countdown = awaitRecordCount();
    groupIsKnown = true; // the group was counted, or is about to be created
    isDeadLetterTopic = true;
    SubscriptionBacklogCursor member =
        new SubscriptionBacklogCursor(transport, request, limits, timeBudget, countdown);
    if (member.mayDropUnsettled()) {
      member.close();
      transport
          .capability(LetterQueues.class)
          .ifPresent(queues -> queues.routeWriteBacks(request.topic(), request.group()));
      return writingReader.read(countdown, visitor);
    }
    DeadLetterPassResult read =
        readAndCloseCursor(member, Step.READING, toLetterVisitor(marks, visitor));
    return read.endReason() == End.DONE
        ? new DeadLetterPassResult(End.DONE, null, countdown.uncertainEndWarning(), read.losses())
        : read;
  }

  /**
   * Reads the unsettled dead letters in a second pass, after {@link #browseAllRecords} has found
   * the marks of the settled ones.
   */
  DeadLetterPassResult read(DeadLetterMarks marks, Step step, Predicate<Received> visitor) {
    groupIsKnown |= !marks.isEmpty();
    BacklogCursor cursor =
        openCursor()
            .orElseThrow(() ->
                new TransportException(
                    Verdict.REFUSED,
                    "Group %s was deleted or changed while it was read: try again"
                        .formatted(request.readingGroup())));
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
      return admin.browse(request.topic());
    }
    try {
      return admin.browse(request.topic(), request.readingGroup());
    } catch (TransportException failed) {
      if (requiresReplayGroupPosition || failed.verdict() != Verdict.REFUSED) {
        throw failed;
      }
      BacklogCursor all = admin.browse(request.topic()).orElseThrow(() -> failed);
      groupIsKnown = true; // the broker would not say whether it knows the group either
      unknownPositionWarning =
          "Dead letters that were already replayed or discarded may be included, and others may appear twice, because the position of group %s cannot be read. %s"
              .formatted(request.readingGroup(), failed.getMessage());
      log.warn("{}", unknownPositionWarning);
      return Optional.of(all);
    }
  }

  private Predicate<Delivery> toLetterVisitor(DeadLetterMarks marks, Predicate<Received> visitor) {
    return record -> {
      Received letter = record.asReceived();
      if (!marks.isUnsettledLetter(letter)) {
        return true;
      }
      noteGroup(letter);
      return visitor.test(letter);
    };
  }

  private DeadLetterPassResult readAndCloseCursor(
      BacklogCursor cursor, Step step, Predicate<Delivery> visitor) {
    try (cursor) {
      try {
        return new DeadLetterPassResult(
            readCursor(cursor, step, visitor), null, null, List.copyOf(cursor.losses()));
      } catch (RuntimeException broken) {
        log.debug("Reading the dead letters of {} stops", request.topic(), broken);
        return new DeadLetterPassResult(
            End.TROUBLE, describeFailure(broken), null, List.copyOf(cursor.losses()));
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
    return BacklogCursorReader.read(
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
  DeadLetterCountdown awaitRecordCount() {
    long since = timeBudget.nowNanos();
    while (true) {
      if (!isHeldByOtherMember()) {
        DeadLetterCountdown counted = countdownFromBacklog();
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
                .formatted(request.topic(), request.readingGroup()));
      }
    }
  }

  private boolean isHeldByOtherMember() {
    return admin.holdsUncounted(request.topic(), request.readingGroup());
  }

  private DeadLetterCountdown countdownFromBacklog() {
    try {
      return DeadLetterCountdown.of(admin.backlog(request.topic(), request.readingGroup()));
    } catch (TransportException uncounted) {
      if (limits.requiresBrokerCount() || (mustNotCreateGroup() && isReadingGroupMissing())) {
        throw new TransportException(
            uncounted.verdict(),
            "The dead letters of %s are read as group %s, for which they cannot be counted: %s"
                .formatted(request.group(), request.readingGroup(), uncounted.getMessage()),
            uncounted);
      }
      return DeadLetterCountdown.unknown(String.valueOf(uncounted.getMessage()));
    }
  }

  /** A new queue has no dead letters, and on a wrong topic it would take that topic's messages. */
  private boolean mustNotCreateGroup() {
    return limits.requiresKnownGroup()
        && (limits.dryRun() || transport.capability(LetterQueues.class).isPresent());
  }

  /** Whether joining would create the reading group; false if the broker does not say. */
  private boolean isReadingGroupMissing() {
    TopicSpec spec =
        TopicSpec.of(request.topic())
            .lanes(transport.lanes(request.topic()))
            .groups(request.readingGroup());
    try {
      return !admin.plan(spec).parts(Part.State.MISSING).isEmpty();
    } catch (TransportException unknown) {
      log.debug("Whether group {} exists is not known", request.readingGroup(), unknown);
      return false;
    }
  }

  /** Notes what a letter says about its topic and its group. */
  void noteGroup(Received letter) {
    hasSeenRecord = true;
    isDeadLetterTopic |=
        letter.headers().containsKey(DeadLetterHeaders.GROUP)
            || letter.headers().containsKey(DeadLetterHeaders.TOPIC);
    if (!request.isOfOtherGroup(letter)) {
      groupIsKnown = true;
    } else if (otherGroups.size() < MAX_GROUPS_IN_ERROR) {
      otherGroups.add(letter.headers().getOrDefault(DeadLetterHeaders.GROUP, ""));
    }
  }

  /**
   * The warning if the records so far look like those of an ordinary topic, which must not be
   * changed. Another program's dead letters have no headers of ours either, so the readers decide.
   */
  @Nullable String describeOrdinaryTopic() {
    if (!hasSeenRecord || isDeadLetterTopic || !limits.requiresKnownGroup()) {
      return null;
    }
    List<String> readers =
        askUnlessRefused(() -> List.copyOf(admin.groups(request.topic())), List.of());
    if (readers.isEmpty() || readers.stream().anyMatch(ReplayGroups::isReplayGroup)) {
      return null;
    }
    return ("Topic %s looks like an ordinary one: no message has the headers of dead letters, and"
            + " %s read it. Name the dead-letter topic. If another program has written its dead"
            + " letters here, use the command line with --join, or join()")
        .formatted(request.topic(), LogSafeText.formatList(readers));
  }

  /** After a complete pass: the error if neither a letter nor the broker knows the group. */
  @Nullable String describeUnknownGroup() {
    if (groupIsKnown
        || !limits.requiresKnownGroup()
        || isGroupKnownToBroker(request.readingGroup())
        || isGroupKnownToBroker(request.group())) {
      return null;
    }
    return "The broker does not know group %s, and no dead letter in %s names it. Check its name%s"
        .formatted(
            request.group(),
            request.topic(),
            otherGroups.isEmpty() ? "" : "; there are dead letters of " + otherGroups);
  }

  private boolean isGroupKnownToBroker(String group) {
    return askUnlessRefused(() -> admin.knowsGroup(request.topic(), group), false);
  }

  /** An operator may have no permission for other groups, such as the one that failed. */
  private static <T> T askUnlessRefused(Supplier<T> question, T ifRefused) {
    try {
      return question.get();
    } catch (TransportException failed) {
      if (failed.verdict() != Verdict.REFUSED) {
        throw failed;
      }
      return ifRefused;
    }
  }
}
