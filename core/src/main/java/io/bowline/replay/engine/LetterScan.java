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

/** Passes over the dead letters of a group that acknowledge nothing. Confined to one thread. */
final class LetterScan {
  private static final Logger log = LoggerFactory.getLogger(LetterScan.class);
  private static final int MAX_NAMED_GROUPS = 10;

  private final Transport transport;
  private final BrokerAdmin admin;
  private final Selection selection;
  private final ReplayLimits limits;
  private final RunTime time;
  private final Consumer<ReplayProgress> progress;
  private final Set<String> otherGroups = new TreeSet<>();
  private boolean sawGroup;
  private boolean needsPosition = true;

  /** Why all retained letters are read, instead of those after the position of the replays. */
  private @Nullable String caveat;

  LetterScan(
      Transport transport,
      Selection selection,
      ReplayLimits limits,
      RunTime time,
      Consumer<ReplayProgress> progress) {
    this.transport = transport;
    this.admin = transport.admin();
    this.selection = selection;
    this.limits = limits;
    this.time = time;
    this.progress = progress;
  }

  /** Passes all records to a visitor; empty if the broker cannot do that without a member. */
  Optional<Ending> search(Consumer<Delivery> visitor) {
    return browse()
        .map(
            cursor ->
                over(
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
    return search(marks::note)
        .map(searched -> readAfter(searched, marks, visitor))
        .orElseGet(() -> readAsMember(marks, visitor));
  }

  /**
   * As {@link #read(Predicate)}, but visits the letters while it searches for marks, which saves
   * the second pass if there are none.
   *
   * @param revoke undoes all visits, since some may have been of settled letters
   */
  Ending readRevocably(Predicate<Received> visitor, Runnable revoke) {
    Marks marks = new Marks(selection, transport);
    Predicate<Delivery> letters = letters(marks, visitor);
    AtomicBoolean wanted = new AtomicBoolean(true);
    Optional<Ending> searched =
        search(
            record -> {
              marks.note(record);
              if (!marks.hidesAny() && wanted.get() && !letters.test(record)) {
                wanted.set(false);
              }
            });
    if (searched.isEmpty()) {
      return readAsMember(marks, visitor);
    }
    Ending first = searched.get();
    sawGroup |= !marks.isEmpty();
    if (first.isComplete() && !marks.hidesAny()) {
      return wanted.get() ? first : new Ending(End.LIMIT, null, null, first.losses());
    }
    revoke.run();
    return readAfter(first, marks, visitor);
  }

  private Ending readAfter(Ending searched, Marks marks, Predicate<Received> visitor) {
    return searched.isComplete() ? read(marks, Step.READING, visitor) : searched;
  }

  private Ending readAsMember(Marks marks, Predicate<Received> visitor) {
    Countdown countdown = count();
    sawGroup = true; // the group was counted, or is about to be created
    MemberCursor member = new MemberCursor(transport, selection, limits, time, countdown);
    Ending read = over(member, Step.READING, letters(marks, visitor));
    return read.end() == End.DONE
        ? new Ending(End.DONE, null, countdown.doubt(), read.losses())
        : read;
  }

  /** The second pass, after a {@link #search} has found the marks. */
  Ending read(Marks marks, Step step, Predicate<Received> visitor) {
    sawGroup |= !marks.isEmpty();
    BacklogCursor cursor =
        browse()
            .orElseThrow(
                () ->
                    new TransportException(
                        Verdict.REFUSED,
                        "Group %s was deleted or changed while it was read: try again"
                            .formatted(selection.reader())));
    return over(cursor, step, letters(marks, visitor));
  }

  /** For a caller that only looks: if the replays' position is denied, all letters are read. */
  void allowUnknownPosition() {
    needsPosition = false;
  }

  /** Why the letters that were read may include settled ones; null if they do not. */
  @Nullable String caveat() {
    return caveat;
  }

  private Optional<BacklogCursor> browse() {
    if (caveat != null) {
      return admin.browse(selection.topic());
    }
    try {
      return admin.browse(selection.topic(), selection.reader());
    } catch (TransportException failed) {
      if (needsPosition || failed.verdict() != Verdict.REFUSED) {
        throw failed;
      }
      BacklogCursor all = admin.browse(selection.topic()).orElseThrow(() -> failed);
      sawGroup = true; // the broker would not say whether it knows the group either
      caveat =
          "Dead letters that were already replayed or discarded may be included, and others may appear twice, because the position of group %s cannot be read. %s"
              .formatted(selection.reader(), failed.getMessage());
      log.warn("{}", caveat);
      return Optional.of(all);
    }
  }

  private Predicate<Delivery> letters(Marks marks, Predicate<Received> visitor) {
    return record -> {
      Received letter = record.asReceived();
      if (!marks.isLetter(letter)) {
        return true;
      }
      noteGroup(letter);
      return visitor.test(letter);
    };
  }

  private Ending over(BacklogCursor cursor, Step step, Predicate<Delivery> visitor) {
    try (cursor) {
      try {
        return new Ending(pass(cursor, step, visitor), null, null, List.copyOf(cursor.losses()));
      } catch (RuntimeException broken) {
        log.debug("Reading the dead letters of {} stops", selection.topic(), broken);
        return new Ending(End.TROUBLE, described(broken), null, List.copyOf(cursor.losses()));
      }
    }
  }

  private static String described(RuntimeException broken) {
    if (Thread.currentThread().isInterrupted()) {
      return "the thread that reads was interrupted";
    }
    return broken instanceof TransportException
        ? String.valueOf(broken.getMessage())
        : "the selection or a listener failed: " + broken;
  }

  private End pass(BacklogCursor cursor, Step step, Predicate<Delivery> visitor) {
    long total = cursor.size();
    return CursorPass.read(
        cursor,
        time::isOver,
        visitor,
        done -> progress.accept(new ReplayProgress(step, done, total)));
  }

  /**
   * Asks the broker for the number of records, once no other member holds some.
   *
   * @throws TransportException REFUSED if one still does after a wait, or if a count is needed and
   *     refused
   */
  Countdown count() {
    long since = time.now();
    while (true) {
      if (!isHeld()) {
        Countdown counted = backlog();
        if (!isHeld()) {
          return counted;
        }
      }
      if (time.isOver() || time.hasPassed(since, limits.takeoverTimeout()) || !time.pause()) {
        throw new TransportException(
            Verdict.REFUSED,
            "The dead letters of %s cannot be counted while another member of group %s reads them. Try again when it has ended"
                .formatted(selection.topic(), selection.reader()));
      }
    }
  }

  private boolean isHeld() {
    return admin.holdsUncounted(selection.topic(), selection.reader());
  }

  private Countdown backlog() {
    try {
      return Countdown.of(admin.backlog(selection.topic(), selection.reader()));
    } catch (TransportException uncounted) {
      if (limits.needsCount() || (limits.dryRun() && limits.needsGroup() && lacksReader())) {
        throw new TransportException(
            uncounted.verdict(),
            "The dead letters of %s are read as group %s, for which they cannot be counted: %s"
                .formatted(selection.group(), selection.reader(), uncounted.getMessage()),
            uncounted);
      }
      return Countdown.unknown(String.valueOf(uncounted.getMessage()));
    }
  }

  /** Whether joining would create the reading group; false if the broker does not say. */
  private boolean lacksReader() {
    TopicSpec spec =
        TopicSpec.of(selection.topic())
            .lanes(transport.lanes(selection.topic()))
            .groups(selection.reader());
    try {
      return !admin.plan(spec).parts(Part.State.MISSING).isEmpty();
    } catch (TransportException unknown) {
      log.debug("Whether group {} exists is not known", selection.reader(), unknown);
      return false;
    }
  }

  /** Notes the group of a letter, for {@link #unknownGroup}. */
  void noteGroup(Received letter) {
    if (!selection.isOfOtherGroup(letter)) {
      sawGroup = true;
    } else if (otherGroups.size() < MAX_NAMED_GROUPS) {
      otherGroups.add(letter.headers().getOrDefault(DeadLetterHeaders.GROUP, ""));
    }
  }

  /** After a complete pass: the error if neither a letter nor the broker knows the group. */
  @Nullable String unknownGroup() {
    if (sawGroup || !limits.needsGroup() || knows(selection.reader()) || knows(selection.group())) {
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
  private boolean knows(String group) {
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
