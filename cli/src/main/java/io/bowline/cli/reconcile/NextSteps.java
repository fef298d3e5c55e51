// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import io.bowline.cli.repair.ReportedGaps;
import io.bowline.engine.Plural;
import io.bowline.gap.Gap;
import io.bowline.gap.engine.GapStoreAdmin;
import io.bowline.repair.engine.CheckedGap;
import io.bowline.repair.engine.JudgedMessage;
import io.bowline.repair.engine.MessageVerdict;
import io.bowline.repair.engine.Resender;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;

/** Says what the findings mean, and which command to run next. */
final class NextSteps {
  /** By how much the next run may measure the difference of two clocks otherwise. */
  private static final long CLOCK_TOLERANCE_MILLIS = 250;

  private final Findings findings;
  private final CommandSuggestions commands;
  private final List<Step> steps = new ArrayList<>();

  /**
   * One piece of advice.
   *
   * @param command what to run; empty if there is nothing
   */
  record Step(String advice, String command) {}

  private NextSteps(Findings findings, CommandSuggestions commands) {
    this.findings = findings;
    this.commands = commands;
  }

  static List<Step> afterComparison(Findings findings, CommandSuggestions commands) {
    NextSteps next = new NextSteps(findings, commands);
    next.adviseOnLackingMessages();
    next.adviseOnPassedMessages();
    next.adviseOnOlderMessages();
    next.adviseOnLostCommits();
    next.adviseOnGapsByNumbers();
    next.adviseOnGaps();
    next.adviseOnUnlistedMessages();
    return next.steps;
  }

  static List<Step> afterResend(
      Findings findings, CommandSuggestions commands, Resender.Result result, boolean dryRun) {
    NextSteps next = new NextSteps(findings, commands);
    next.adviseOnUnsentMessages(result);
    next.adviseOnGapsByNumbers();
    if (dryRun && result.planned() > 0) {
      next.add(
          "Other groups skip the copies, but consumers that do not use Bowline ignore their"
              + " address. To send them, run:",
          next.resendCommand());
    } else if (!dryRun) {
      next.add(
          result.confirmed() > 0
              ? "Compare again when the group has processed the copies:"
              : "To see what else needs attention, run:",
          commands.reconcile());
    }
    return next.steps;
  }

  private String resendCommand() {
    return findings.request.resendsPassed()
        ? commands.reconcile("--resend", "--include-passed")
        : commands.reconcile("--resend");
  }

  private void adviseOnUnsentMessages(Resender.Result result) {
    result
        .failure()
        .ifPresent(failure ->
            add(
                "The resend has stopped: %s. A second run doubles no effect:"
                    .formatted(commands.hideSecrets(failure)),
                resendCommand()));
    if (result.purged() > 0) {
      add(Plural.of(result.purged(), "message was", "messages were") + " no longer kept.", "");
    }
    if (findings.toResend.isCut()) {
      add("More messages are lacking than one run sends. Go on with:", resendCommand());
    } else if (findings.count(MessageVerdict.MISSING) > result.planned()) {
      add("Some missing messages were shed, and no outbox keeps them. Repair them by hand.", "");
    }
    adviseToWaitForBacklog();
    adviseOnOlderMessages();
    if (findings.count(MessageVerdict.REUSED_ID) > 0) {
      adviseOnLostCommits();
    }
    if (!findings.request.resendsPassed()) {
      adviseOnPassedMessages();
    }
  }

  private void adviseToWaitForBacklog() {
    if (findings.toResend.behindBacklog() > 0) {
      add(
          "%s may be in the group's backlog, and cannot be resent yet. Wait until the backlog is empty."
              .formatted(Plural.of(findings.toResend.behindBacklog(), "undecided message")),
          "");
    }
  }

  private void adviseOnLackingMessages() {
    if (findings.toResend.size() > 0) {
      add(
          findings.count(MessageVerdict.UNDECIDED) > findings.toResend.behindBacklog()
              ? "An undecided message may be lost, and the inbox skips a copy if it is not. To"
                  + " send the missing and undecided messages to this group alone, run:"
              : "To send the missing messages to this group alone, run:",
          commands.reconcile("--resend"));
    }
    adviseToWaitForBacklog();
  }

  private void adviseOnPassedMessages() {
    if (findings.passedAgain > 0) {
      add(
          ("%s resent, and passed again. Either the handler skips its inbox for them, or a dedupe"
                  + " store beside the inbox still remembers them. Then deploy the group without"
                  + " that store, and run:")
              .formatted(Plural.of(findings.passedAgain, "message was", "messages were")),
          commands.reconcile("--resend", "--include-passed"));
    } else if (!findings.listed(MessageVerdict.PASSED).isEmpty()) {
      add(
          "The group has finished the passed messages without an inbox row. That is correct if the"
              + " handler skips its inbox for them, or a listener has handled their dead letters:"
              + " then add --filtered. If they should have had an effect, run:",
          commands.reconcile("--resend", "--include-passed"));
    }
  }

  private void adviseOnOlderMessages() {
    long older = findings.count(MessageVerdict.OLDER_THAN_GROUP);
    if (older > 0) {
      add(
          ("%s older than the group's inbox, which could not skip a copy. If the group was added"
                  + " later and needs them, backfill it by bowline outbox resend --group.")
              .formatted(Plural.of(older, "message is", "messages are")),
          "");
    }
  }

  private void adviseOnLostCommits() {
    if (findings.count(MessageVerdict.REUSED_ID) > 0) {
      add(
          "The sender's database has lost messages, and has given their ids to new ones. The"
              + " inbox has skipped those, and would skip a copy too. Undo the effects of the lost"
              + " messages, and apply those of the new ones by hand.",
          "");
    }
    if (findings.count(MessageVerdict.UNKNOWN_TO_SENDER) > 0) {
      add(
          "The group has applied messages that the sender's database has lost. Undo their effects,"
              + " or enter the lost data again.",
          "");
    }
    if (findings.lastOfLostCommits > 0) {
      add(
          "Once they are settled, leave them out:",
          commands.reconcileFrom(findings.lastOfLostCommits + CLOCK_TOLERANCE_MILLIS));
    }
  }

  private void adviseOnGapsByNumbers() {
    if (!findings.gapsByNumbers().isEmpty()) {
      add(
          "Only the sender has the messages of %s. To see how to repair that, run:"
              .formatted(Plural.of(findings.gapsByNumbers().size(), "open gap")),
          commands.gaps());
    }
  }

  /** A dismissal hides a gap's messages, so it is never advised for numbers. */
  private void adviseOnGaps() {
    int stillOpen = findings.gapsIn(CheckedGap.State.SETTLED).size() - findings.closedGaps.size();
    if (stillOpen > 0) {
      add(
          "Nothing is lacking any more in %s. A run with the account operator closes %s."
              .formatted(Plural.of(stillOpen, "open gap"), stillOpen == 1 ? "it" : "them"),
          "");
    }
    List<Gap> unexplained = new ArrayList<>(findings.gapsIn(CheckedGap.State.UNEXPLAINED));
    unexplained.removeAll(new HashSet<>(findings.gapsByNumbers()));
    if (unexplained.stream().anyMatch(gap -> gap.cause() == Gap.Cause.UNKNOWN)) {
      add(
          "A gap with numbers is unexplained if these outboxes do not keep its messages. If its"
              + " source has an outbox in another database, add --outbox-store. If the source is a"
              + " replay, the recorded letters have the verdicts. Otherwise: "
              + GapStoreAdmin.UNKEPT_MESSAGES_ADVICE
              + ".",
          "");
    }
    List<String> revealed =
        unexplained.stream()
            .filter(gap -> gap.cause() != Gap.Cause.UNKNOWN)
            .map(ReportedGaps::id)
            .toList();
    if (!revealed.isEmpty() && !findings.hasMessagesThatNeedAttention()) {
      add(
          "The broker has reported a loss without saying whose messages it were. Nothing is lacking"
              + " in this span. If no other sender or time can be concerned, run:",
          commands.dismiss(revealed, "accounted for"));
    }
  }

  private void adviseOnUnlistedMessages() {
    for (MessageVerdict verdict : MessageVerdict.values()) {
      List<JudgedMessage> listed = findings.listed(verdict);
      if (!listed.isEmpty() && listed.size() < findings.count(verdict)) {
        String last = Instant.ofEpochMilli(listed.getLast().at()).toString();
        add(
            "--json lists the first %d %s messages, while a resend covers all. To list the next, run:"
                .formatted(listed.size(), verdict.label()),
            commands.reconcile("--since", last, "--json"));
      }
    }
  }

  private void add(String advice, String command) {
    steps.add(new Step(advice, command));
  }
}
