// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import io.bowline.cli.reconcile.Findings.Listed;
import io.bowline.cli.reconcile.OpenGapCheck.State;
import io.bowline.cli.repair.ReportedGaps;
import io.bowline.engine.Plural;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Says what the findings mean, and which command to run next. */
final class NextSteps {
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
    next.adviseOnTooOldMessages();
    next.adviseOnUnknownRows();
    next.adviseOnGaps();
    next.adviseOnUnlistedMessages();
    return next.steps;
  }

  static List<Step> afterResend(
      Findings findings, CommandSuggestions commands, Resender.Result result, boolean dryRun) {
    NextSteps next = new NextSteps(findings, commands);
    next.adviseOnUnsentMessages(result);
    if (dryRun && result.planned() > 0) {
      next.add(
          "The copies arrive after newer messages of their keys. Other groups skip them, but"
              + " consumers that do not use Bowline ignore the address. To send them, run:",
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
        .ifPresent(
            failure ->
                add(
                    "The resend has stopped: %s. A second run doubles no effect:"
                        .formatted(commands.hideSecrets(failure)),
                    resendCommand()));
    if (result.purged() > 0) {
      add(Plural.of(result.purged(), "message was", "messages were") + " no longer kept.", "");
    }
    if (findings.rowsToResend.hasOverflowed()) {
      add("More messages are lacking than one run sends. Go on with:", resendCommand());
    }
    adviseToWaitForBacklog();
    if (findings.olderThanInbox > 0) {
      add(
          "%s older than the group's oldest inbox row, and never resent. If the inbox was added later, set --since after the end of the deployment that added it."
              .formatted(Plural.of(findings.olderThanInbox, "message is", "messages are")),
          "");
    }
    if (!findings.request.resendsPassed()) {
      adviseOnPassedMessages();
    }
  }

  private void adviseToWaitForBacklog() {
    if (findings.waitingForBacklog > 0) {
      add(
          "%s may be in the group's backlog, and cannot be resent yet. Wait until the backlog is empty."
              .formatted(Plural.of(findings.waitingForBacklog, "undecided message")),
          "");
    }
  }

  private void adviseOnLackingMessages() {
    if (findings.rowsToResend.size() > 0) {
      add(
          findings.count(Verdict.UNDECIDED) > findings.waitingForBacklog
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
          ("%s resent, and passed again. Either the group filters them, or a dedupe store beside"
                  + " the inbox still remembers them. Then deploy the group without that store, and"
                  + " run:")
              .formatted(Plural.of(findings.passedAgain, "message was", "messages were")),
          commands.reconcile("--resend", "--include-passed"));
    } else if (findings.count(Verdict.PASSED) > 0 && findings.needsAttention(Verdict.PASSED)) {
      add(
          "The group has finished the passed messages without an inbox row. If it filters"
              + " messages, add --filtered. A message that has left a retry store as a dead letter"
              + " looks the same. If the group's database has lost commits, run:",
          commands.reconcile("--resend", "--include-passed"));
    }
  }

  private void adviseOnTooOldMessages() {
    if (findings.count(Verdict.TOO_OLD) > 0) {
      add(
          "Messages that are older than the group's inbox rows, or whose numbers are purged, cannot"
              + " be judged. To leave them out, run:",
          commands.reconcile("--since", toText(findings.lastTooOldSentAt + 1)));
    }
  }

  private void adviseOnUnknownRows() {
    if (findings.count(Verdict.UNKNOWN_TO_SENDER) > 0) {
      add(
          "The group has applied messages that the outbox does not know. If the sender's database"
              + " has lost commits, undo their effects or enter the lost data again. Messages that"
              + " were sent without the outbox look the same. Once they are settled, run:",
          commands.reconcile("--since", toText(findings.afterUnknownRows)));
    }
  }

  private void adviseOnGaps() {
    List<String> settled = idsOfGaps(State.SETTLED);
    if (!settled.isEmpty()) {
      add(
          "Nothing is lacking any more in %s. To close %s, run:"
              .formatted(
                  Plural.of(settled.size(), "open gap"), settled.size() == 1 ? "it" : "them"),
          commands.dismiss(settled, "reconciled"));
    }
    List<String> unexplained = idsOfGaps(State.UNEXPLAINED);
    if (!unexplained.isEmpty()) {
      add(
          "An unexplained gap may be a loss that the broker has revealed, or have messages of"
              + " another sender, of a replay, or from outside the span. Once you have accounted"
              + " for them, run:",
          commands.dismiss(unexplained, "accounted for"));
    }
  }

  private List<String> idsOfGaps(State state) {
    return findings.gapsIn(state).stream().map(one -> ReportedGaps.id(one.gap())).toList();
  }

  private void adviseOnUnlistedMessages() {
    for (Verdict verdict : List.of(Verdict.PASSED, Verdict.UNDECIDED, Verdict.MISSING)) {
      List<Listed> listed = findings.listed(verdict);
      if (!listed.isEmpty() && listed.size() < findings.count(verdict)) {
        add(
            "--json lists the first %d %s messages, while a resend covers all. To list the next, run:"
                .formatted(listed.size(), verdict.label()),
            commands.reconcile("--since", toText(listed.get(listed.size() - 1).at()), "--json"));
      }
    }
  }

  private static String toText(long millis) {
    return Instant.ofEpochMilli(millis).toString();
  }

  private void add(String advice, String command) {
    steps.add(new Step(advice, command));
  }
}
