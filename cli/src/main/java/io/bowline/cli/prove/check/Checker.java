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
 * Decides whether a run of {@code bowline prove} has kept Bowline's promises. It follows the
 * ledger, in which all processes log their events, during the run, then gets what the broker and
 * the database hold, and then {@linkplain #findContradictionsAndCount judges} once. Confined to one
 * thread.
 */
public final class Checker {
  /** The heap that the checker needs for each message. */
  public static final int HEAP_BYTES_PER_MESSAGE = Long.BYTES;

  public static final int MAX_KEYS = 1_000_000;

  private static final int MAX_NEVER_SENT_ARRIVALS_KEPT = 1_000;

  private final Path ledger;
  private final LedgerReader reader;
  private final long startMillis;
  private final boolean usesInbox;
  private final MessageTable messages = new MessageTable();
  private final long[] highestAppliedMessageByKey = new long[MAX_KEYS];
  private final ReportedGaps gaps = new ReportedGaps();
  private final Set<Long> arrivedButNeverSent = new TreeSet<>();
  private final Set<String> readyProcesses = new HashSet<>();
  private final Map<Promise, String> uncheckedReasons = new EnumMap<>(Promise.class);
  private final Timeline timeline = new Timeline();
  private final Recovery recovery = new Recovery();
  private List<String> recoveryProblems = List.of();
  private long removableIfSentByMillis = -1;
  private String brokerRemovalReason = "";
  private long confirmedCount;
  private long backlog;

  /**
   * Creates a checker for a ledger file, to which no process has logged an event yet.
   *
   * @param usesInbox whether effects are rows of a database, and not entries of the ledger
   */
  public Checker(Path ledger, Instant start, boolean usesInbox) {
    this.ledger = ledger;
    this.reader = new LedgerReader(ledger);
    this.startMillis = start.toEpochMilli();
    this.usesInbox = usesInbox;
  }

  /** Reads the events that the child processes have logged since the last call. */
  public void readNewEntries() throws IOException {
    reader.readNewEntries(this::applyEntry);
  }

  private void applyEntry(Entry entry) {
    long[] values = entry.values();
    long at = Math.max(0, entry.epochMillis() - startMillis);
    if (entry.kind() == Entry.Kind.INTENDED && !messages.canAdd(values[0], values[1], at)) {
      reader.recordDamagedLine();
      return;
    }
    switch (entry.kind()) {
      case READY -> {
        readyProcesses.add(entry.process());
        recovery.onReady(entry.process());
      }
      case INTENDED -> {
        messages.add(values[0], values[1], at);
        recovery.onSendIntended(entry.process(), values[0], at);
      }
      case CONFIRMED -> {
        onConfirmed(values[0], at);
        recovery.onSendSucceeded(entry.process(), values[0]);
      }
      case REJECTED -> {
        trySetFlag(values[0], Mark.REJECTED);
        onSendFailed(entry.process(), values[0], at);
      }
      case ROLLED_BACK -> {
        trySetFlag(values[0], Mark.REJECTED);
        recovery.onSendSucceeded(entry.process(), values[0]);
      }
      case UNKNOWN -> onSendFailed(entry.process(), values[0], at);
      case RECEIVED -> trySetFlag(values[0], Mark.ARRIVED);
      case DAMAGED -> trySetFlag(values[0], Mark.DAMAGED);
      case POISON -> onHandlerFinished(values[0], at);
      case HANDLED -> {
        onHandlerFinished(values[0], at);
        if (!usesInbox) {
          recordEffect(values[0]);
        }
      }
      case GAP -> gaps.add(values[0], values[1], values[2], values[3]);
    }
    timeline.recordBacklog(at, backlog);
  }

  private void onConfirmed(long message, long elapsedMillis) {
    if (trySetFlag(message, Mark.CONFIRMED)) {
      confirmedCount++;
      backlog += messages.hasFlag(message, Mark.FINISHED) ? 0 : 1;
      timeline.recordConfirmed(elapsedMillis);
    }
  }

  private void onSendFailed(String sender, long message, long elapsedMillis) {
    timeline.recordFailedSend(messages.sentAtMillis(message), elapsedMillis);
    recovery.onSendFailed(sender, messages.sentAtMillis(message));
  }

  private void onHandlerFinished(long message, long elapsedMillis) {
    if (trySetFlag(message, Mark.FINISHED)) {
      backlog -= messages.hasFlag(message, Mark.CONFIRMED) ? 1 : 0;
      timeline.recordHandled(messages.sentAtMillis(message), elapsedMillis);
    }
  }

  private boolean trySetFlag(long message, Mark mark) {
    if (messages.hasFlag(message, Mark.INTENDED)) {
      return messages.trySetFlag(message, mark);
    }
    if (arrivedButNeverSent.size() < MAX_NEVER_SENT_ARRIVALS_KEPT) {
      arrivedButNeverSent.add(message);
    }
    return false;
  }

  /**
   * Records the effect of a message. Effects must be passed in the order in which they happened.
   */
  public void recordEffect(long message) {
    trySetFlag(message, Mark.ARRIVED);
    int key = messages.keyOf(message);
    if (!trySetFlag(message, Mark.EFFECT)) {
      trySetFlag(message, Mark.REPEATED);
    } else if (message < highestAppliedMessageByKey[key]) {
      trySetFlag(message, Mark.OVERTAKEN);
    } else {
      highestAppliedMessageByKey[key] = message;
    }
  }

  /** Records that a message was found in the dead-letter topic. */
  public void recordDeadLetter(long message) {
    trySetFlag(message, Mark.ARRIVED);
    trySetFlag(message, Mark.DEAD);
  }

  /** Records that a message still waits in the broker, the outbox or the retry store. */
  public void recordWaiting(long message) {
    trySetFlag(message, Mark.ARRIVED);
    trySetFlag(message, Mark.WAITS);
  }

  /**
   * Records that a message is still stored: the group that reads the topic only at the end has
   * found it, or it has not left the outbox.
   */
  public void recordStored(long message) {
    trySetFlag(message, Mark.ARRIVED);
    trySetFlag(message, Mark.STORED);
  }

  /**
   * Notes that the broker may have removed messages by design, so that their absence proves no
   * fault of its storage.
   *
   * @param sentUntilMillis it concerns the messages sent up to this many milliseconds after the
   *     start
   */
  public void recordPossibleBrokerRemoval(long sentUntilMillis, String reason) {
    removableIfSentByMillis = sentUntilMillis;
    brokerRemovalReason = reason;
  }

  /**
   * Records that a child process was restarted. The process counts as working again once it has
   * logged that it is ready.
   */
  public void onRestarted(String process) {
    recovery.onRestarted(process);
  }

  /**
   * Describes what still did not work at the end of the proof. It is known only after {@code
   * findViolationsAndCount}.
   */
  public List<String> recoveryProblems() {
    return recoveryProblems;
  }

  /**
   * Returns how many reported gaps include a message that a member had received. It is known only
   * after {@code findViolationsAndCount}.
   */
  public long gapsWithReceivedMessages() {
    return uncheckedReasons.containsKey(Promise.GAPS_REAL) ? 0 : gaps.countWithReceivedMessages();
  }

  /** Records that these guarantees cannot be checked, and why. */
  public void recordMissingEvidence(String reason, Promise... promises) {
    for (Promise promise : promises) {
      uncheckedReasons.putIfAbsent(promise, reason);
    }
  }

  /** The guarantees that could not be checked, with the reasons. */
  public Map<Promise, String> uncheckedReasons() {
    return uncheckedReasons;
  }

  public boolean isReady(String process) {
    return readyProcesses.contains(process);
  }

  /** One more than the highest number of any test message so far. */
  public long nextMessageNumber() {
    return messages.nextMessageNumber();
  }

  public long confirmedCount() {
    return confirmedCount;
  }

  /** The confirmed messages that no handler has finished. */
  public long backlog() {
    return backlog;
  }

  public Timeline timeline() {
    return timeline;
  }

  /**
   * Passes each violation of a promise to the callback, and returns the numbers of messages by
   * their outcome.
   */
  public Counts findContradictionsAndCount(Consumer<Contradiction> onContradiction)
      throws IOException {
    // No violation is reported if lines of the ledger file are damaged, since a missing line
    // could explain what looks wrong.
    Consumer<Contradiction> proven = reader.damagedLines() == 0 ? onContradiction : ignored -> {};
    if (reader.damagedLines() > 0) {
      recordMissingEvidence(
          "Lines of the ledger are damaged: " + reader.damagedLines(), Promise.values());
    }
    arrivedButNeverSent.forEach(
        message ->
            proven.accept(
                new Contradiction(Promise.INTACT, message, "arrived, but was never sent")));
    for (long message = 0; message < messages.nextMessageNumber(); message++) {
      judgeMessage(message, proven);
    }
    Counts counts = computeCounts();
    judgeGaps(counts.missing() > 0 && !uncheckedReasons.containsKey(Promise.NOT_LOST), proven);
    long removed =
        countMatching(this::isConfirmedButNotStored) - countMatching(this::isDroppedByBroker);
    if (removed > 0) {
      recordMissingEvidence(
          "The late group did not find %s of the confirmed messages, but %s"
              .formatted(removed, brokerRemovalReason),
          Promise.STORED);
    }
    recoveryProblems = recovery.findProblems(counts.waiting(), timeline);
    if (counts.effects() == 0) {
      recordMissingEvidence("No message took effect", Promise.values());
    }
    return counts;
  }

  private void judgeGaps(boolean lostForTheMembers, Consumer<Contradiction> onContradiction)
      throws IOException {
    boolean anyLost = lostForTheMembers || countMatching(this::isDroppedByBroker) > 0;
    long refuted =
        gaps.reportFalseGaps(
            ledger, message -> messages.hasFlag(message, Mark.STORED), anyLost, onContradiction);
    if (refuted < gaps.count() && !anyLost) {
      recordMissingEvidence(
          "A gap was reported, but no confirmed message is known to be lost. The logs of the"
              + " members name it",
          Promise.GAPS_REAL);
    }
  }

  private void judgeMessage(long message, Consumer<Contradiction> onContradiction) {
    BiConsumer<Promise, String> broken =
        (promise, seen) ->
            onContradiction.accept(
                new Contradiction(
                    promise, message, "of key-" + messages.keyOf(message) + " " + seen));
    if (isConfirmedButUnprocessed(message)
        && (messages.hasFlag(message, Mark.WAITS)
            || uncheckedReasons.containsKey(Promise.NOT_LOST))) {
      if (!messages.hasFlag(message, Mark.FINISHED)) {
        timeline.recordUnfinished(messages.sentAtMillis(message));
      }
    } else if (isConfirmedButUnprocessed(message)) {
      broken.accept(
          Promise.NOT_LOST,
          messages.hasFlag(message, Mark.ARRIVED)
              ? "was confirmed and reached a member, but has no effect and is stored nowhere"
              : "was confirmed, but reached no handler and is stored nowhere");
    }
    if (messages.hasFlag(message, Mark.REJECTED) && messages.hasFlag(message, Mark.ARRIVED)) {
      broken.accept(Promise.REJECTED_ABSENT, "was rejected, but arrived");
    }
    // A send that ended as UNKNOWN may still be stored after the next one of its key.
    if (messages.hasFlag(message, Mark.CONFIRMED) && isOvertaken(message)) {
      broken.accept(Promise.IN_ORDER, "was overtaken by a later message of its key");
    }
    if (usesInbox && messages.hasFlag(message, Mark.REPEATED)) {
      broken.accept(Promise.ONCE, "took effect more than once");
    }
    if (messages.hasFlag(message, Mark.DAMAGED)) {
      broken.accept(Promise.INTACT, "arrived with another key or body");
    }
    if (isDroppedByBroker(message)) {
      broken.accept(Promise.STORED, "was confirmed, but the late group did not find it");
    }
  }

  private boolean isConfirmedButNotStored(long message) {
    return messages.hasFlag(message, Mark.CONFIRMED) && !messages.hasFlag(message, Mark.STORED);
  }

  /**
   * Whether a confirmed message is absent, although the group that reads only at the end has read
   * the whole topic and no limit of the broker explains that.
   */
  private boolean isDroppedByBroker(long message) {
    return isConfirmedButNotStored(message)
        && !uncheckedReasons.containsKey(Promise.STORED)
        && messages.sentAtMillis(message) > removableIfSentByMillis;
  }

  private boolean isOvertaken(long message) {
    return messages.hasFlag(message, Mark.OVERTAKEN)
        || (isWaiting(message)
            && !messages.hasFlag(message, Mark.FINISHED)
            && message < highestAppliedMessageByKey[messages.keyOf(message)]);
  }

  private boolean isConfirmedButUnprocessed(long message) {
    return messages.hasFlag(message, Mark.CONFIRMED)
        && !messages.hasFlag(message, Mark.EFFECT)
        && !messages.hasFlag(message, Mark.DEAD);
  }

  private boolean isWaiting(long message) {
    return isConfirmedButUnprocessed(message) && messages.hasFlag(message, Mark.WAITS);
  }

  private Counts computeCounts() {
    long sent = countWithFlag(Mark.INTENDED);
    long rejected = countWithFlag(Mark.REJECTED);
    long waiting = countMatching(this::isWaiting);
    return new Counts(
        sent,
        confirmedCount,
        rejected,
        sent - confirmedCount - rejected,
        countWithFlag(Mark.EFFECT),
        countWithFlag(Mark.REPEATED),
        countWithFlag(Mark.DEAD),
        waiting,
        countMatching(this::isConfirmedButUnprocessed) - waiting,
        gaps.count());
  }

  private long countWithFlag(Mark mark) {
    return countMatching(message -> messages.hasFlag(message, mark));
  }

  private long countMatching(LongPredicate filter) {
    return LongStream.range(0, messages.nextMessageNumber()).filter(filter).count();
  }
}
