// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.check;

import io.bowline.cli.prove.ledger.Entry;
import io.bowline.cli.prove.ledger.LedgerReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;

/**
 * Judges a run. It follows the ledger during the run, then gets what the broker and the database
 * hold, and then {@linkplain #judge judges} once. Confined to one thread.
 */
public final class Checker {
  /** The heap that the checker needs for each message. */
  public static final int BYTES_PER_MESSAGE = Long.BYTES;

  public static final int MAX_KEYS = 1_000_000;

  private static final int MAX_STRANGERS = 1_000;

  private final Path ledger;
  private final LedgerReader reader;
  private final long start;
  private final boolean inbox;
  private final MessageTable messages = new MessageTable();
  private final long[] latestOfKey = new long[MAX_KEYS];
  private final ReportedGaps gaps = new ReportedGaps();
  private final Set<Long> strangers = new TreeSet<>();
  private final Set<String> ready = new HashSet<>();
  private final Map<Promise, String> unchecked = new EnumMap<>(Promise.class);
  private final Timeline timeline = new Timeline();
  private final Recovery recovery = new Recovery();
  private List<String> unrecovered = List.of();
  private long removableUntil = -1;
  private String removableBecause = "";
  private long confirmed;
  private long backlog;

  /**
   * Starts with an empty ledger.
   *
   * @param inbox whether effects are rows of a database, and not entries of the ledger
   */
  public Checker(Path ledger, Instant start, boolean inbox) {
    this.ledger = ledger;
    this.reader = new LedgerReader(ledger);
    this.start = start.toEpochMilli();
    this.inbox = inbox;
  }

  /** Reads the new entries of the ledger. */
  public void follow() throws IOException {
    reader.readNew(this::read);
  }

  private void read(Entry entry) {
    long[] values = entry.values();
    long at = Math.max(0, entry.millis() - start);
    if (entry.kind() == Entry.Kind.INTENDED && !messages.accepts(values[0], values[1], at)) {
      reader.countDamaged();
      return;
    }
    switch (entry.kind()) {
      case READY -> {
        ready.add(entry.process());
        recovery.ready(entry.process());
      }
      case INTENDED -> {
        messages.add(values[0], values[1], at);
        recovery.intended(entry.process(), values[0], at);
      }
      case CONFIRMED -> {
        confirm(values[0], at);
        recovery.worked(entry.process(), values[0]);
      }
      case REJECTED -> {
        mark(values[0], Mark.REJECTED);
        failed(entry.process(), values[0], at);
      }
      case ROLLED_BACK -> {
        mark(values[0], Mark.REJECTED);
        recovery.worked(entry.process(), values[0]);
      }
      case UNKNOWN -> failed(entry.process(), values[0], at);
      case RECEIVED -> mark(values[0], Mark.ARRIVED);
      case DAMAGED -> mark(values[0], Mark.DAMAGED);
      case POISON -> finish(values[0], at);
      case HANDLED -> {
        finish(values[0], at);
        if (!inbox) {
          effect(values[0]);
        }
      }
      case GAP -> gaps.add(values[0], values[1], values[2], values[3]);
    }
    timeline.backlog(at, backlog);
  }

  private void confirm(long message, long at) {
    if (mark(message, Mark.CONFIRMED)) {
      confirmed++;
      backlog += messages.has(message, Mark.FINISHED) ? 0 : 1;
      timeline.confirmed(at);
    }
  }

  private void failed(String sender, long message, long at) {
    timeline.failed(messages.sentAt(message), at);
    recovery.failed(sender, messages.sentAt(message));
  }

  private void finish(long message, long at) {
    if (mark(message, Mark.FINISHED)) {
      backlog -= messages.has(message, Mark.CONFIRMED) ? 1 : 0;
      timeline.handled(messages.sentAt(message), at);
    }
  }

  private boolean mark(long message, Mark mark) {
    if (messages.has(message, Mark.INTENDED)) {
      return messages.mark(message, mark);
    }
    if (strangers.size() < MAX_STRANGERS) {
      strangers.add(message);
    }
    return false;
  }

  /**
   * Records the effect of a message. Effects must be passed in the order in which they happened.
   */
  public void effect(long message) {
    mark(message, Mark.ARRIVED);
    int key = messages.key(message);
    if (!mark(message, Mark.EFFECT)) {
      mark(message, Mark.REPEATED);
    } else if (message < latestOfKey[key]) {
      mark(message, Mark.OVERTAKEN);
    } else {
      latestOfKey[key] = message;
    }
  }

  /** Records that a message was found in the dead-letter topic. */
  public void dead(long message) {
    mark(message, Mark.ARRIVED);
    mark(message, Mark.DEAD);
  }

  /** Records that the group will still get a message. */
  public void waits(long message) {
    mark(message, Mark.ARRIVED);
    mark(message, Mark.WAITS);
  }

  /** Records a message that the late group found, or that has not left the outbox. */
  public void stored(long message) {
    mark(message, Mark.ARRIVED);
    mark(message, Mark.STORED);
  }

  /**
   * Notes that the broker may have removed messages by design, so that their absence proves no
   * fault of its storage.
   *
   * @param sentUntil it concerns the messages sent up to this many milliseconds after the start
   */
  public void mayBeRemoved(long sentUntil, String because) {
    removableUntil = sentUntil;
    removableBecause = because;
  }

  /** Notes that a process is started again; it works once it writes that it is ready. */
  public void restarted(String process) {
    recovery.restarted(process);
  }

  /** After judging: what did not work at the end of the run. */
  public List<String> unrecovered() {
    return unrecovered;
  }

  /** After judging: how many gaps include a message that a member had received. */
  public long gapsWithReceivedMessages() {
    return unchecked.containsKey(Promise.GAPS_REAL) ? 0 : gaps.withReceivedMessages();
  }

  /** Notes that evidence for these promises is missing. */
  public void cannotCheck(String why, Promise... promises) {
    for (Promise promise : promises) {
      unchecked.putIfAbsent(promise, why);
    }
  }

  /** The promises that lack evidence, with the reasons. */
  public Map<Promise, String> unchecked() {
    return unchecked;
  }

  public boolean isReady(String process) {
    return ready.contains(process);
  }

  /** A number above those of all messages so far. */
  public long nextNumber() {
    return messages.end();
  }

  public long confirmed() {
    return confirmed;
  }

  /** The confirmed messages that no handler has finished. */
  public long backlog() {
    return backlog;
  }

  public Timeline timeline() {
    return timeline;
  }

  /** Passes on every contradiction, and counts the messages. */
  public Counts judge(Consumer<Contradiction> found) throws IOException {
    // A missing line could be the one that explains what looks wrong.
    Consumer<Contradiction> proven = reader.damaged() == 0 ? found : ignored -> {};
    if (reader.damaged() > 0) {
      cannotCheck("Lines of the ledger are damaged: " + reader.damaged(), Promise.values());
    }
    strangers.forEach(
        message ->
            proven.accept(
                new Contradiction(Promise.INTACT, message, "arrived, but was never sent")));
    for (long message = 0; message < messages.end(); message++) {
      judge(message, proven);
    }
    Counts counts = counts();
    judgeGaps(counts.missing() > 0 && !unchecked.containsKey(Promise.NOT_LOST), proven);
    long removed = count(this::isAbsent) - count(this::isDropped);
    if (removed > 0) {
      cannotCheck(
          "The late group did not find %s of the confirmed messages, but %s"
              .formatted(removed, removableBecause),
          Promise.STORED);
    }
    unrecovered = recovery.judge(counts.waiting(), timeline);
    if (counts.effects() == 0) {
      cannotCheck("No message took effect", Promise.values());
    }
    return counts;
  }

  private void judgeGaps(boolean lostForTheMembers, Consumer<Contradiction> found)
      throws IOException {
    boolean anyLost = lostForTheMembers || count(this::isDropped) > 0;
    long refuted =
        gaps.refute(ledger, message -> messages.has(message, Mark.STORED), anyLost, found);
    if (refuted < gaps.count() && !anyLost) {
      cannotCheck(
          "A gap was reported, but no confirmed message is known to be lost. The logs of the"
              + " members name it",
          Promise.GAPS_REAL);
    }
  }

  private void judge(long message, Consumer<Contradiction> found) {
    BiConsumer<Promise, String> broken =
        (promise, seen) ->
            found.accept(
                new Contradiction(
                    promise, message, "of key-" + messages.key(message) + " " + seen));
    if (isOpen(message)
        && (messages.has(message, Mark.WAITS) || unchecked.containsKey(Promise.NOT_LOST))) {
      if (!messages.has(message, Mark.FINISHED)) {
        timeline.unfinished(messages.sentAt(message));
      }
    } else if (isOpen(message)) {
      broken.accept(
          Promise.NOT_LOST,
          messages.has(message, Mark.ARRIVED)
              ? "was confirmed and reached a member, but has no effect and is stored nowhere"
              : "was confirmed, but reached no handler and is stored nowhere");
    }
    if (messages.has(message, Mark.REJECTED) && messages.has(message, Mark.ARRIVED)) {
      broken.accept(Promise.REJECTED_ABSENT, "was rejected, but arrived");
    }
    // A send that ended as UNKNOWN may still be stored after the next one of its key.
    if (messages.has(message, Mark.CONFIRMED) && isOvertaken(message)) {
      broken.accept(Promise.IN_ORDER, "was overtaken by a later message of its key");
    }
    if (inbox && messages.has(message, Mark.REPEATED)) {
      broken.accept(Promise.ONCE, "took effect more than once");
    }
    if (messages.has(message, Mark.DAMAGED)) {
      broken.accept(Promise.INTACT, "arrived with another key or body");
    }
    if (isDropped(message)) {
      broken.accept(Promise.STORED, "was confirmed, but the late group did not find it");
    }
  }

  private boolean isAbsent(long message) {
    return messages.has(message, Mark.CONFIRMED) && !messages.has(message, Mark.STORED);
  }

  /**
   * Whether a confirmed message is absent, although the late group has read everything and no limit
   * of the broker explains that.
   */
  private boolean isDropped(long message) {
    return isAbsent(message)
        && !unchecked.containsKey(Promise.STORED)
        && messages.sentAt(message) > removableUntil;
  }

  private boolean isOvertaken(long message) {
    return messages.has(message, Mark.OVERTAKEN)
        || (isWaiting(message)
            && !messages.has(message, Mark.FINISHED)
            && message < latestOfKey[messages.key(message)]);
  }

  private boolean isOpen(long message) {
    return messages.has(message, Mark.CONFIRMED)
        && !messages.has(message, Mark.EFFECT)
        && !messages.has(message, Mark.DEAD);
  }

  private boolean isWaiting(long message) {
    return isOpen(message) && messages.has(message, Mark.WAITS);
  }

  private Counts counts() {
    long sent = count(Mark.INTENDED);
    long rejected = count(Mark.REJECTED);
    long waiting = count(this::isWaiting);
    return new Counts(
        sent,
        confirmed,
        rejected,
        sent - confirmed - rejected,
        count(Mark.EFFECT),
        count(Mark.REPEATED),
        count(Mark.DEAD),
        waiting,
        count(this::isOpen) - waiting,
        gaps.count());
  }

  private long count(Mark mark) {
    return count(message -> messages.has(message, mark));
  }

  private long count(LongPredicate which) {
    return LongStream.range(0, messages.end()).filter(which).count();
  }
}
