// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import io.bowline.engine.Plural;
import io.bowline.repair.engine.Effects.Effect;
import io.bowline.repair.engine.GroupRepair;
import io.bowline.repair.engine.JudgedMessage;
import io.bowline.repair.engine.LogPositions;
import io.bowline.repair.engine.MessageVerdict;
import io.bowline.repair.engine.Progress;
import io.bowline.repair.engine.Receiver;
import io.bowline.repair.engine.Reconciliation;
import io.bowline.repair.engine.RepairConditions;
import io.bowline.repair.engine.RepairRefused;
import io.bowline.repair.engine.Sender;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/** Has the engine judge what the user has asked for in one group, and collects the findings. */
final class GroupComparison {
  /** The newest messages are left out by default, since most of them are simply on their way. */
  private static final long DEFAULT_SETTLE_MILLIS = Duration.ofMinutes(1).toMillis();

  private final Receiver receiver;
  private final ReconcileRequest request;
  private final Reconciliation run;
  private final Findings findings;
  private final Map<Sender, Span> spans = new HashMap<>();

  private record Span(long since, long until) {}

  private GroupComparison(GroupRepair repair, ReconcileRequest request, Reconciliation run) {
    this.receiver = repair.receiver();
    this.request = request;
    this.run = run;
    this.findings = new Findings(repair, request);
  }

  /**
   * Compares, and changes nothing.
   *
   * @param chosen the outboxes whose spans are checked; none to check only gaps and dead letters
   * @throws RepairRefused if nothing can be concluded
   */
  static Findings compare(
      GroupRepair repair, List<Sender> chosen, ReconcileRequest request, Progress progress) {
    chosen.forEach(RepairConditions::requireKeptMessages);
    LogPositions positions = repair.senders().isEmpty() ? new LogPositions() : null;
    Reconciliation.Options options =
        new Reconciliation.Options(true, request.resendsPassed(), progress, positions);
    GroupComparison comparison = new GroupComparison(repair, request, repair.beginJudging(options));
    chosen.forEach(comparison::compareSpan);
    comparison.compareGapsAndLetters();
    return comparison.findings;
  }

  private void compareSpan(Sender sender) {
    Span span = chooseSpan(sender);
    spans.put(sender, span);
    findings.addSpan(sender.outbox(), span.since, span.until);
    long keptBefore = findings.keptCount();
    long appliedBefore = findings.count(MessageVerdict.APPLIED);
    run.judgeSpan(sender, span.since, span.until, findings::add);
    if (findings.count(MessageVerdict.APPLIED) == appliedBefore) {
      refuseUnrelatedInbox(sender, span, findings.keptCount() > keptBefore);
    }
  }

  private Span chooseSpan(Sender sender) {
    long now = run.beganAt(sender);
    long oldest = RepairConditions.requireKeptMessages(sender);
    long since = request.since().map(Instant::toEpochMilli).orElse(oldest);
    if (since < oldest) {
      findings.isSpanIncomplete = true;
      findings.skip(
          "what outbox %s sent before %s".formatted(sender.outbox(), Instant.ofEpochMilli(oldest)),
          "it has kept no older message. Leave out --since, or give a later time");
    }
    long until = request.until().map(end -> Math.min(now, end.toEpochMilli())).orElse(now);
    if (request.until().isEmpty()
        && (request.since().isEmpty() || since < now - DEFAULT_SETTLE_MILLIS)) {
      until -= DEFAULT_SETTLE_MILLIS;
      findings.skip("the last minute", "to include it, add --until now");
    }
    if (sender.kept().findKeptSince() == Long.MAX_VALUE) {
      findings.skip(
          "whether the inbox has rows that outbox %s does not know".formatted(sender.outbox()),
          "one of its relays may keep no messages");
    }
    return new Span(Math.max(since, oldest), until);
  }

  /** A wrong name, or an inbox that takes its ids from a header, must not look like a result. */
  private void refuseUnrelatedInbox(Sender sender, Span span, boolean hasKeptAny) {
    long passed = findings.count(MessageVerdict.PASSED);
    if (hasKeptAny ? passed == 0 : hasKeptAnyOfTopic(sender)) {
      return;
    }
    long lead = receiver.effects().queryNowMillis() - sender.kept().queryNowMillis();
    // A message can take effect before its outbox has recorded it as sent.
    long since = hasKeptAny ? span.since - Duration.ofMinutes(1).toMillis() : span.since;
    List<String> applied =
        receiver.effects().findFirst(since + lead).stream().map(Effect::idColumn).toList();
    if (applied.isEmpty() || !sender.kept().find(applied).isEmpty()) {
      return;
    }
    if (!hasKeptAny) {
      throw new RepairRefused(
          ("Outbox %s has kept no message of topic %s, although group %s has applied some in that"
                  + " time: check --outbox and --outbox-store, and how the sender spells the topic")
              .formatted(sender.outbox(), receiver.topic(), receiver.group()));
    }
    if (findings.count(MessageVerdict.APPLIED) == 0) {
      throw new RepairRefused(
          "Group %s has finished %s of outbox %s, but the inbox has no row for any. %s"
              .formatted(
                  receiver.group(),
                  Plural.of(passed, "message"),
                  sender.outbox(),
                  RepairConditions.INBOX_CURE));
    }
  }

  private boolean hasKeptAnyOfTopic(Sender sender) {
    AtomicBoolean found =
        new AtomicBoolean(
            sender.placements().get().stream()
                .anyMatch(one -> one.topic().equals(receiver.topic())));
    if (!found.get()) {
      sender.kept().forEachPage(0, Long.MAX_VALUE, _ -> !found.compareAndSet(false, true));
    }
    return found.get();
  }

  /** What is lacking there is a finding, whenever it was sent. */
  private void compareGapsAndLetters() {
    findings.gaps.addAll(run.judgeOpenGaps(request.groupFilters()));
    findings.gaps.stream()
        .flatMap(gap -> gap.messages().stream())
        .filter(message -> !isInSpan(message))
        .distinct()
        .forEach(this::addIfAlarming);
    run.judgeOtherLetters(this::addIfAlarming);
    run.findLetterRefusal().ifPresent(why -> findings.skip("the group's dead letters", why));
    if (run.hasUnreadBacklog()) {
      findings.skip(
          "the backlog beyond its first two million messages",
          "run the command again when the group has caught up");
    }
    if (findings.count(MessageVerdict.NOT_CHECKED) > 0) {
      findings.skip(
          Plural.of(findings.count(MessageVerdict.NOT_CHECKED), "message"),
          "a member of an older version has recorded no reason, or the records are purged");
    }
  }

  private boolean isInSpan(JudgedMessage message) {
    JudgedMessage.Original original = message.original();
    Span span = original == null ? null : spans.get(original.sender());
    return span != null && span.since <= message.at() && message.at() < span.until;
  }

  private void addIfAlarming(JudgedMessage message) {
    if (findings.needsAttention(message.verdict())) {
      findings.add(message);
    }
  }
}
