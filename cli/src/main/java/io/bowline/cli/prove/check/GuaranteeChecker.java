// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.check;

import io.bowline.cli.prove.ledger.ProofLedgerEntry;
import io.bowline.cli.prove.ledger.ProofLedgerReader;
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
 * the database hold, and then {@linkplain #findViolationsAndCount judges} once. Confined to one
 * thread.
 */
public final class GuaranteeChecker {
  /** The heap that the checker needs for each message. */
  public static final int HEAP_BYTES_PER_MESSAGE = Long.BYTES;

  public static final int MAX_KEYS = 1_000_000;

  private static final int MAX_NEVER_SENT_ARRIVALS_KEPT = 1_000;

  private final Path ledgerFile;
  private final ProofLedgerReader reader;
  private final long startMillis;
  private final boolean usesInbox;
  private final ProofMessageTable messages = new ProofMessageTable();
  private final long[] highestAppliedMessageByKey = new long[MAX_KEYS];
  private final FalseGapDetector gaps = new FalseGapDetector();
  private final Set<Long> arrivedButNeverSent = new TreeSet<>();
  private final Set<String> readyProcesses = new HashSet<>();
  private final Map<CheckedGuarantee, String> uncheckedReasons =
      new EnumMap<>(CheckedGuarantee.class);
  private final ProofTimeline timeline = new ProofTimeline();
  private final ServiceRecoveryCheck recoveryCheck = new ServiceRecoveryCheck();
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
  public GuaranteeChecker(Path ledgerFile, Instant start, boolean usesInbox) {
    this.ledgerFile = ledgerFile;
    this.reader = new ProofLedgerReader(ledgerFile);
    this.startMillis = start.toEpochMilli();
    this.usesInbox = usesInbox;
  }

  /** Reads the events that the child processes have logged since the last call. */
  public void readNewEntries() throws IOException {
    reader.readNewEntries(this::applyEntry);
  }

  private void applyEntry(ProofLedgerEntry entry) {
    long[] values = entry.values();
    long at = Math.max(0, entry.epochMillis() - startMillis);
    if (entry.kind() == ProofLedgerEntry.Kind.INTENDED
        && !messages.canAdd(values[0], values[1], at)) {
      reader.recordDamagedLine();
      return;
    }
    switch (entry.kind()) {
      case READY -> {
        readyProcesses.add(entry.process());
        recoveryCheck.onReady(entry.process());
      }
      case INTENDED -> {
        messages.add(values[0], values[1], at);
        recoveryCheck.onSendIntended(entry.process(), values[0], at);
      }
      case CONFIRMED -> {
        onConfirmed(values[0], at);
        recoveryCheck.onSendSucceeded(entry.process(), values[0]);
      }
      case REJECTED -> {
        trySetFlag(values[0], ProofMessageFlag.REJECTED);
        onSendFailed(entry.process(), values[0], at);
      }
      case ROLLED_BACK -> {
        trySetFlag(values[0], ProofMessageFlag.REJECTED);
        recoveryCheck.onSendSucceeded(entry.process(), values[0]);
      }
      case UNKNOWN -> onSendFailed(entry.process(), values[0], at);
      case RECEIVED -> trySetFlag(values[0], ProofMessageFlag.ARRIVED);
      case DAMAGED -> trySetFlag(values[0], ProofMessageFlag.DAMAGED);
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
    if (trySetFlag(message, ProofMessageFlag.CONFIRMED)) {
      confirmedCount++;
      backlog += messages.hasFlag(message, ProofMessageFlag.FINISHED) ? 0 : 1;
      timeline.recordConfirmed(elapsedMillis);
    }
  }

  private void onSendFailed(String sender, long message, long elapsedMillis) {
    timeline.recordFailedSend(messages.sentAtMillis(message), elapsedMillis);
    recoveryCheck.onSendFailed(sender, messages.sentAtMillis(message));
  }

  private void onHandlerFinished(long message, long elapsedMillis) {
    if (trySetFlag(message, ProofMessageFlag.FINISHED)) {
      backlog -= messages.hasFlag(message, ProofMessageFlag.CONFIRMED) ? 1 : 0;
      timeline.recordHandled(messages.sentAtMillis(message), elapsedMillis);
    }
  }

  private boolean trySetFlag(long message, ProofMessageFlag flag) {
    if (messages.hasFlag(message, ProofMessageFlag.INTENDED)) {
      return messages.trySetFlag(message, flag);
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
    trySetFlag(message, ProofMessageFlag.ARRIVED);
    int key = messages.keyOf(message);
    if (!trySetFlag(message, ProofMessageFlag.EFFECT)) {
      trySetFlag(message, ProofMessageFlag.REPEATED);
    } else if (message < highestAppliedMessageByKey[key]) {
      trySetFlag(message, ProofMessageFlag.OVERTAKEN);
    } else {
      highestAppliedMessageByKey[key] = message;
    }
  }

  /** Records that a message was found in the dead-letter topic. */
  public void recordDeadLetter(long message) {
    trySetFlag(message, ProofMessageFlag.ARRIVED);
    trySetFlag(message, ProofMessageFlag.DEAD);
  }

  /** Records that a message still waits in the broker, the outbox or the retry store. */
  public void recordWaiting(long message) {
    trySetFlag(message, ProofMessageFlag.ARRIVED);
    trySetFlag(message, ProofMessageFlag.WAITS);
  }

  /**
   * Records that a message is still stored: the group that reads the topic only at the end has
   * found it, or it has not left the outbox.
   */
  public void recordStored(long message) {
    trySetFlag(message, ProofMessageFlag.ARRIVED);
    trySetFlag(message, ProofMessageFlag.STORED);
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
    recoveryCheck.onRestarted(process);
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
    return uncheckedReasons.containsKey(CheckedGuarantee.GAPS_REAL)
        ? 0
        : gaps.countWithReceivedMessages();
  }

  /** Records that these guarantees cannot be checked, and why. */
  public void recordMissingEvidence(String reason, CheckedGuarantee... promises) {
    for (CheckedGuarantee promise : promises) {
      uncheckedReasons.putIfAbsent(promise, reason);
    }
  }

  /** The guarantees that could not be checked, with the reasons. */
  public Map<CheckedGuarantee, String> uncheckedReasons() {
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

  public ProofTimeline timeline() {
    return timeline;
  }

  /**
   * Passes each violation of a promise to the callback, and returns the numbers of messages by
   * their outcome.
   */
  public ProofMessageCounts findViolationsAndCount(Consumer<GuaranteeViolation> onViolation)
      throws IOException {
    // No violation is reported if lines of the ledger file are damaged, since a missing line
    // could explain what looks wrong.
    Consumer<GuaranteeViolation> proven = reader.damagedLines() == 0 ? onViolation : _ -> {};
    if (reader.damagedLines() > 0) {
      recordMissingEvidence(
          "Lines of the ledger are damaged: " + reader.damagedLines(), CheckedGuarantee.values());
    }
    arrivedButNeverSent.forEach(message ->
        proven.accept(
            new GuaranteeViolation(
                CheckedGuarantee.INTACT, message, "arrived, but was never sent")));
    for (long message = 0; message < messages.nextMessageNumber(); message++) {
      checkMessage(message, proven);
    }
    ProofMessageCounts counts = computeCounts();
    checkReportedGaps(
        counts.missing() > 0 && !uncheckedReasons.containsKey(CheckedGuarantee.NOT_LOST), proven);
    long removed =
        countMatching(this::isConfirmedButNotStored) - countMatching(this::isDroppedByBroker);
    if (removed > 0) {
      recordMissingEvidence(
          "The late group did not find %s of the confirmed messages, but %s"
              .formatted(removed, brokerRemovalReason),
          CheckedGuarantee.STORED);
    }
    recoveryProblems = recoveryCheck.findProblems(counts.waiting(), timeline);
    if (counts.effects() == 0) {
      recordMissingEvidence("No message took effect", CheckedGuarantee.values());
    }
    return counts;
  }

  private void checkReportedGaps(
      boolean lostForTheMembers, Consumer<GuaranteeViolation> onViolation) throws IOException {
    boolean anyLost = lostForTheMembers || countMatching(this::isDroppedByBroker) > 0;
    long refuted =
        gaps.reportFalseGaps(
            ledgerFile,
            message -> messages.hasFlag(message, ProofMessageFlag.STORED),
            anyLost,
            onViolation);
    if (refuted < gaps.count() && !anyLost) {
      recordMissingEvidence(
          "A gap was reported, but no confirmed message is known to be lost. The logs of the"
              + " members name it",
          CheckedGuarantee.GAPS_REAL);
    }
  }

  private void checkMessage(long message, Consumer<GuaranteeViolation> onViolation) {
    BiConsumer<CheckedGuarantee, String> broken =
        (promise, seen) ->
            onViolation.accept(
                new GuaranteeViolation(
                    promise, message, "of key-" + messages.keyOf(message) + " " + seen));
    if (isConfirmedButUnprocessed(message)
        && (messages.hasFlag(message, ProofMessageFlag.WAITS)
            || uncheckedReasons.containsKey(CheckedGuarantee.NOT_LOST))) {
      if (!messages.hasFlag(message, ProofMessageFlag.FINISHED)) {
        timeline.recordUnfinished(messages.sentAtMillis(message));
      }
    } else if (isConfirmedButUnprocessed(message)) {
      broken.accept(
          CheckedGuarantee.NOT_LOST,
          messages.hasFlag(message, ProofMessageFlag.ARRIVED)
              ? "was confirmed and reached a member, but has no effect and is stored nowhere"
              : "was confirmed, but reached no handler and is stored nowhere");
    }
    if (messages.hasFlag(message, ProofMessageFlag.REJECTED)
        && messages.hasFlag(message, ProofMessageFlag.ARRIVED)) {
      broken.accept(CheckedGuarantee.REJECTED_ABSENT, "was rejected, but arrived");
    }
    // A send that ended as UNKNOWN may still be stored after the next one of its key.
    if (messages.hasFlag(message, ProofMessageFlag.CONFIRMED) && isOvertaken(message)) {
      broken.accept(CheckedGuarantee.IN_ORDER, "was overtaken by a later message of its key");
    }
    if (usesInbox && messages.hasFlag(message, ProofMessageFlag.REPEATED)) {
      broken.accept(CheckedGuarantee.ONCE, "took effect more than once");
    }
    if (messages.hasFlag(message, ProofMessageFlag.DAMAGED)) {
      broken.accept(CheckedGuarantee.INTACT, "arrived with another key or body");
    }
    if (isDroppedByBroker(message)) {
      broken.accept(CheckedGuarantee.STORED, "was confirmed, but the late group did not find it");
    }
  }

  private boolean isConfirmedButNotStored(long message) {
    return messages.hasFlag(message, ProofMessageFlag.CONFIRMED)
        && !messages.hasFlag(message, ProofMessageFlag.STORED);
  }

  /**
   * Whether a confirmed message is absent, although the group that reads only at the end has read
   * the whole topic and no limit of the broker explains that.
   */
  private boolean isDroppedByBroker(long message) {
    return isConfirmedButNotStored(message)
        && !uncheckedReasons.containsKey(CheckedGuarantee.STORED)
        && messages.sentAtMillis(message) > removableIfSentByMillis;
  }

  private boolean isOvertaken(long message) {
    return messages.hasFlag(message, ProofMessageFlag.OVERTAKEN)
        || (isWaiting(message)
            && !messages.hasFlag(message, ProofMessageFlag.FINISHED)
            && message < highestAppliedMessageByKey[messages.keyOf(message)]);
  }

  private boolean isConfirmedButUnprocessed(long message) {
    return messages.hasFlag(message, ProofMessageFlag.CONFIRMED)
        && !messages.hasFlag(message, ProofMessageFlag.EFFECT)
        && !messages.hasFlag(message, ProofMessageFlag.DEAD);
  }

  private boolean isWaiting(long message) {
    return isConfirmedButUnprocessed(message) && messages.hasFlag(message, ProofMessageFlag.WAITS);
  }

  private ProofMessageCounts computeCounts() {
    long sent = countWithFlag(ProofMessageFlag.INTENDED);
    long rejected = countWithFlag(ProofMessageFlag.REJECTED);
    long waiting = countMatching(this::isWaiting);
    return new ProofMessageCounts(
        sent,
        confirmedCount,
        rejected,
        sent - confirmedCount - rejected,
        countWithFlag(ProofMessageFlag.EFFECT),
        countWithFlag(ProofMessageFlag.REPEATED),
        countWithFlag(ProofMessageFlag.DEAD),
        waiting,
        countMatching(this::isConfirmedButUnprocessed) - waiting,
        gaps.count());
  }

  private long countWithFlag(ProofMessageFlag flag) {
    return countMatching(message -> messages.hasFlag(message, flag));
  }

  private long countMatching(LongPredicate filter) {
    return LongStream.range(0, messages.nextMessageNumber()).filter(filter).count();
  }
}
