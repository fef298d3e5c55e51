// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import io.bowline.cli.terminal.ProgressLine;
import io.bowline.cli.terminal.SkippedCheck;
import io.bowline.engine.Plural;
import io.bowline.jdbc.engine.reconcile.InboxRecords.Applied;
import io.bowline.jdbc.engine.reconcile.KeptMessages.Kept;
import io.bowline.jdbc.engine.reconcile.KeptNumbers.SentNumber;
import io.bowline.transport.BrokerAdmin;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Gives each kept message of a span its verdict, in one pass with bounded memory.
 *
 * <p>The places are read in the order in which a message passes them: the broker, the gap store,
 * the retry store, and the inbox. A message that moves on meanwhile is found in a later one.
 * Confined to one thread.
 */
final class Reconciler {
  /** The newest messages are left out by default, since most of them are simply on their way. */
  private static final Duration DEFAULT_SETTLE_TIME = Duration.ofMinutes(1);

  /** How many messages without an inbox row are collected before their numbers are looked up. */
  private static final int BATCH_MESSAGES = 30_000;

  /** How far the purge of numbers may get beyond the oldest kept message of a run's start. */
  private static final Duration MAX_PURGE_LEAD = Duration.ofHours(1);

  private final Ledgers ledgers;
  private final ReconcileRequest request;
  private final ProgressLine progress;
  private final long oldestKeptAt;
  private final long receiverLead;
  private final Findings findings;
  private final WaitingMessages waiting;
  private final GroupProgress group;
  private final OpenGapCheck openGaps;
  private final IdSet appliedIds = new IdSet();
  private final List<Kept> withoutInboxRow = new ArrayList<>();

  /** By the receiver's clock; the greatest value if the inbox has no row. It follows the purge. */
  private long oldestInboxRowAt;

  private long messagesBeingPurged;

  private Reconciler(
      BrokerAdmin broker, Ledgers ledgers, ReconcileRequest request, ProgressLine progress) {
    this.ledgers = ledgers;
    this.request = request;
    this.progress = progress;
    this.oldestKeptAt = SetupCheck.requireKeptMessages(ledgers, request.outbox());
    SetupCheck.requireInboxTable(ledgers, request);
    this.receiverLead = ledgers.measureReceiverLead();
    this.findings = chooseSpan();
    this.waiting = new WaitingMessages(request, progress);
    waiting.readBroker(broker);
    this.group = new GroupProgress(ledgers.gaps, ledgers.numbers, request.topic(), request.group());
    waiting.readRetryStore(ledgers);
    this.openGaps = new OpenGapCheck(ledgers, request);
  }

  /**
   * Compares the ledgers, and changes nothing.
   *
   * @throws IllegalStateException if nothing can be concluded from them
   */
  static Findings compare(
      BrokerAdmin broker, Ledgers ledgers, ReconcileRequest request, ProgressLine progress) {
    return new Reconciler(broker, ledgers, request, progress).run();
  }

  /** The span ends before the broker is read, so that the broker had each of its messages then. */
  private Findings chooseSpan() {
    long now = ledgers.kept.queryNowMillis();
    long until =
        request
            .until()
            .map(end -> Math.min(now, end.toEpochMilli()))
            .orElse(now - DEFAULT_SETTLE_TIME.toMillis());
    long since = request.since().map(Instant::toEpochMilli).orElse(oldestKeptAt);
    Findings empty = new Findings(request, Math.max(since, oldestKeptAt), until);
    if (since < oldestKeptAt) {
      Instant oldest = Instant.ofEpochMilli(oldestKeptAt);
      empty.isSpanIncomplete = true;
      empty.unchecked.add(
          new SkippedCheck(
              "what was sent before " + oldest,
              "the outbox has kept no older message. Leave out --since, or give a later time"));
    }
    if (request.until().isEmpty()) {
      empty.unchecked.add(new SkippedCheck("the last minute", "to include it, add --until now"));
    }
    return empty;
  }

  private Findings run() {
    ledgers.kept.forEachPage(findings.since, findings.until, this::compareWithInbox);
    judgeCollectedMessages();
    if (messagesBeingPurged > 0) {
      findings.unchecked.add(
          new SkippedCheck(
              Plural.of(messagesBeingPurged, "message") + " among the oldest",
              "the outbox has purged the numbers of that time"));
    }
    UnknownRowFinder reverse =
        new UnknownRowFinder(ledgers, group, findings, appliedIds, receiverLead, progress);
    refuseUnrelatedLedgers(reverse);
    reverse.addUnknownRows();
    findings.gaps.addAll(openGaps.conclude(request.groupFilters()));
    waiting.unreadPart().ifPresent(findings.unchecked::add);
    return findings;
  }

  private boolean compareWithInbox(List<Kept> page) {
    Map<String, Long> applied = ledgers.inbox.findApplied(page.stream().map(Kept::id).toList());
    for (Kept message : page) {
      if (applied.containsKey(message.id())) {
        record(message, Verdict.APPLIED);
        appliedIds.add(message.idColumn());
      } else if (waiting.contains(message.id())) {
        record(message, Verdict.ON_ITS_WAY);
      } else {
        withoutInboxRow.add(message);
      }
    }
    if (withoutInboxRow.size() >= BATCH_MESSAGES) {
      judgeCollectedMessages();
    }
    progress.show("Comparing kept messages:", findings.keptCount() + withoutInboxRow.size(), 0);
    return true;
  }

  private void judgeCollectedMessages() {
    if (withoutInboxRow.isEmpty()) {
      return;
    }
    // Read after the lookups, so that it is later than any row that a purge took before them.
    oldestInboxRowAt =
        ledgers.inbox.findOldest(oldestInboxRowAt).map(Applied::at).orElse(Long.MAX_VALUE);
    SentNumberFinder numbers = new SentNumberFinder(ledgers.numbers, group, withoutInboxRow);
    long oldestNumberAt = ledgers.numbers.findOldestRecordedAt().orElse(Long.MAX_VALUE);
    for (Kept message : withoutInboxRow) {
      List<SentNumber> sends = numbers.allNumbers(message);
      if (sends.isEmpty() && isBeingPurged(message, oldestNumberAt)) {
        messagesBeingPurged++;
        continue;
      }
      Verdict verdict = judge(message, sends);
      record(message, verdict);
      planResend(message, verdict, sends);
      if (verdict == Verdict.PASSED
          && numbers.numbersOfCopies(message).stream()
              .anyMatch(copy -> group.judge(copy, waiting) == Verdict.PASSED)) {
        findings.passedAgain++;
      }
    }
    withoutInboxRow.clear();
  }

  /**
   * Whether the purge explains that a message has no number. A number is a little older than its
   * message, and the purge goes on during a run, so the default span has such messages every day.
   */
  private boolean isBeingPurged(Kept message, long oldestNumberAt) {
    long reach = Math.min(MAX_PURGE_LEAD.toMillis(), (findings.until - oldestKeptAt) / 4);
    return request.since().isEmpty()
        && message.appendedAt() <= oldestNumberAt
        && message.sentAt() <= oldestKeptAt + reach;
  }

  private Verdict judge(Kept message, List<SentNumber> sends) {
    Verdict byNumbers =
        sends.stream()
            .map(sent -> group.judge(sent, waiting))
            .min(Comparator.naturalOrder())
            .orElse(Verdict.TOO_OLD);
    boolean isLacking = byNumbers == Verdict.UNDECIDED || byNumbers == Verdict.MISSING;
    return isLacking && isBeforeInbox(message.sentAt()) ? Verdict.TOO_OLD : byNumbers;
  }

  private void planResend(Kept message, Verdict verdict, List<SentNumber> sends) {
    if (verdict == Verdict.MISSING) {
      findings.rowsToResend.add(message.rowId());
    } else if (verdict == Verdict.PASSED && request.resendsPassed()) {
      // A message may be applied before it counts as sent, but never before its append.
      if (isBeforeInbox(message.appendedAt())) {
        findings.olderThanInbox++;
      } else {
        findings.rowsToResend.add(message.rowId());
      }
    } else if (verdict == Verdict.UNDECIDED) {
      if (sends.stream().anyMatch(sent -> waiting.hasUnreadBacklog(group.laneOf(sent)))) {
        findings.waitingForBacklog++;
      } else {
        findings.rowsToResend.add(message.rowId());
      }
    } else if (verdict == Verdict.TOO_OLD && isBeforeInbox(message.sentAt())) {
      findings.olderThanInbox++;
    }
  }

  private boolean isBeforeInbox(long senderTime) {
    return senderTime + receiverLead < oldestInboxRowAt;
  }

  private void record(Kept message, Verdict verdict) {
    findings.add(verdict, message.id(), message.key(), message.sentAt());
    openGaps.record(message.idColumn(), verdict);
  }

  /** A wrong name or a set-up without a usable inbox must not look like a result. */
  private void refuseUnrelatedLedgers(UnknownRowFinder reverse) {
    if (findings.keptCount() > findings.count(Verdict.ON_ITS_WAY)) {
      SetupCheck.requireInboxRows(ledgers, request);
    }
    long passed = findings.count(Verdict.PASSED);
    if (passed > 0 && findings.count(Verdict.APPLIED) == 0 && !reverse.isAnyKeptMessageApplied()) {
      throw SetupCheck.inboxHasNone(request, passed);
    }
    if (findings.keptCount() == 0
        && !hasKeptAnyOfTopic()
        && ledgers
            .inbox
            .findOldest(oldestKeptAt + receiverLead)
            .filter(row -> !ledgers.kept.findUnknownIds(List.of(row.idColumn())).isEmpty())
            .isPresent()) {
      throw SetupCheck.topicOfAnotherSender(request);
    }
  }

  private boolean hasKeptAnyOfTopic() {
    AtomicBoolean found = new AtomicBoolean();
    ledgers.kept.forEachPage(0, Long.MAX_VALUE, page -> !found.compareAndSet(false, true));
    return found.get();
  }
}
