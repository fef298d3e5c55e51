// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.SkippedCheck;
import io.bowline.gap.Gap;
import io.bowline.repair.engine.CheckedGap;
import io.bowline.repair.engine.GroupRepair;
import io.bowline.repair.engine.JudgedMessage;
import io.bowline.repair.engine.MessageVerdict;
import io.bowline.repair.engine.Receiver;
import io.bowline.repair.engine.ResendSelection;
import io.bowline.repair.engine.Resender;
import io.bowline.repair.engine.SeenSource;
import io.bowline.repair.engine.SeenSource.Comparison;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The result of comparing one group. Its size is bounded. Times are milliseconds since 1970 by the
 * senders' clocks. Confined to one thread.
 */
final class Findings {
  /** The most messages of one verdict that are listed. All are counted. */
  static final int MAX_LISTED = 20_000;

  final GroupRepair repair;
  final String topic;
  final String group;
  final ReconcileRequest request;
  final ResendSelection toResend;
  final List<String> outboxes = new ArrayList<>();
  final List<SkippedCheck> unchecked = new ArrayList<>();
  final List<CheckedGap> gaps = new ArrayList<>();

  final List<SeenSource> sources = new ArrayList<>();

  /** The settled gaps that this run has closed. */
  final Set<Gap> closedGaps = new HashSet<>();

  long since = Long.MAX_VALUE;
  long until;

  /** The passed messages of which the group has passed a resent copy too. */
  long passedAgain;

  /** The time of the last effect that its sender does not know, or message with a reused id. */
  long lastOfLostCommits;

  /** Whether a time or a relay that the user has asked for could not be checked. */
  boolean isSpanIncomplete;

  private final Map<MessageVerdict, Long> counts = new EnumMap<>(MessageVerdict.class);
  private final Map<MessageVerdict, List<JudgedMessage>> listed =
      new EnumMap<>(MessageVerdict.class);

  Findings(GroupRepair repair, ReconcileRequest request) {
    Receiver receiver = repair.receiver();
    this.repair = repair;
    this.topic = receiver.topic();
    this.group = receiver.group();
    this.request = request;
    this.toResend = new ResendSelection(receiver.letters());
  }

  void addSpan(String outbox, long from, long to) {
    outboxes.add(outbox);
    since = Math.min(since, from);
    until = Math.max(until, to);
  }

  void skip(String what, String why) {
    SkippedCheck check = new SkippedCheck(what, why);
    if (!unchecked.contains(check)) {
      unchecked.add(check);
    }
  }

  void add(JudgedMessage message) {
    MessageVerdict verdict = message.verdict();
    counts.merge(verdict, 1L, Long::sum);
    toResend.addIfLacking(message, request.resendsPassed());
    passedAgain += message.wasPassedAgain() ? 1 : 0;
    if (verdict == MessageVerdict.UNKNOWN_TO_SENDER || verdict == MessageVerdict.REUSED_ID) {
      lastOfLostCommits = Math.max(lastOfLostCommits, message.at());
    }
    if (needsAttention(verdict) && count(verdict) <= MAX_LISTED) {
      listed.computeIfAbsent(verdict, _ -> new ArrayList<>()).add(message);
    }
  }

  boolean needsAttention(MessageVerdict verdict) {
    return exitStatusOf(verdict) != ExitStatus.OK;
  }

  boolean hasMessagesThatNeedAttention() {
    return !listed.isEmpty();
  }

  private int exitStatusOf(MessageVerdict verdict) {
    if (verdict == MessageVerdict.PASSED && request.groupFilters()) {
      return ExitStatus.OK;
    }
    return switch (verdict.severity()) {
      case SETTLED, PENDING -> ExitStatus.OK;
      case DOUBT -> ExitStatus.INCONCLUSIVE;
      case LOSS -> ExitStatus.PROBLEMS_FOUND;
    };
  }

  long count(MessageVerdict verdict) {
    return counts.getOrDefault(verdict, 0L);
  }

  long keptCount() {
    return counts.values().stream().mapToLong(Long::longValue).sum()
        - count(MessageVerdict.UNKNOWN_TO_SENDER);
  }

  /** The first messages of a verdict, if it needs attention. */
  List<JudgedMessage> listed(MessageVerdict verdict) {
    return listed.getOrDefault(verdict, List.of());
  }

  List<Gap> gapsIn(CheckedGap.State state) {
    return gaps.stream().filter(one -> one.state() == state).map(CheckedGap::gap).toList();
  }

  /** The open gaps for which only the sender's operator has the messages. */
  List<Gap> gapsByNumbers() {
    return gapsIn(CheckedGap.State.UNEXPLAINED).stream()
        .filter(gap ->
            outboxes.isEmpty()
                || sources.stream()
                    .anyMatch(one ->
                        one.comparison() == Comparison.NUMBERS && one.name().equals(gap.source())))
        .toList();
  }

  int exitStatus() {
    if (!gapsByNumbers().isEmpty()) {
      return ExitStatus.PROBLEMS_FOUND;
    }
    boolean isOpen = isSpanIncomplete || !gapsIn(CheckedGap.State.UNEXPLAINED).isEmpty();
    return counts.keySet().stream()
        .map(this::exitStatusOf)
        .reduce(isOpen ? ExitStatus.INCONCLUSIVE : ExitStatus.OK, Findings::worseOf);
  }

  /** The status of a resend, which is 0 only if it has left nothing that it is meant to repair. */
  int exitStatusAfter(Resender.Result resend, boolean dryRun) {
    if ((!dryRun && resend.confirmed() < resend.planned())
        || toResend.isCut()
        || !gapsByNumbers().isEmpty()
        || count(MessageVerdict.REUSED_ID) > 0
        || count(MessageVerdict.MISSING) > resend.planned()) {
      return ExitStatus.PROBLEMS_FOUND;
    }
    boolean hasOnlyPassed = resend.planned() == 0 && !listed(MessageVerdict.PASSED).isEmpty();
    return toResend.behindBacklog() > 0 || hasOnlyPassed ? ExitStatus.INCONCLUSIVE : ExitStatus.OK;
  }

  static int worseOf(int one, int other) {
    return one == ExitStatus.PROBLEMS_FOUND || other == ExitStatus.OK ? one : other;
  }
}
