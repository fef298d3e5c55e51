// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.repair.GroupCopies;
import io.bowline.cli.repair.Operator;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.Threads;
import io.bowline.engine.machine.Machine;
import io.bowline.gap.Gap;
import io.bowline.repair.engine.CheckedGap;
import io.bowline.repair.engine.JudgedMessage;
import io.bowline.repair.engine.ResendSelection;
import io.bowline.repair.engine.Resender;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Plans the changes to a gap of a group with an inbox, whose messages have verdicts.
 *
 * @param currentGap reads the gap anew, and fails if it has changed
 */
record JudgedGapRepair(GroupGapJudge judge, Supplier<Gap> currentGap) {
  /** How long the result of a resend waits for the effects of its copies: 10 s. */
  private static final Duration MAX_WAIT_FOR_EFFECTS = Duration.ofSeconds(10);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  /** The confirmed resend judges again, and takes only what was lacking in the dry run too. */
  ChangePlan planResend(String operatorName) {
    CheckedGap checked = judge.judge(currentGap.get());
    ResendSelection selection = judge.selectLacking(checked, any -> true);
    Resender.Result planned = Resender.dryRun(selection);
    Set<String> lackingIds =
        checked.messages().stream()
            .filter(JudgedGapRepair::isLacking)
            .map(JudgedMessage::id)
            .collect(Collectors.toSet());
    String effect =
        "Only group %s receives them, and its inbox skips any that it has by then. %s%s."
            .formatted(
                PageFormatter.formatName(checked.gap().group()),
                GroupCopies.describeOrder(planned),
                planned.keysWithNewerMessages().isEmpty()
                    ? ""
                    : ": " + LogSafeText.formatList(planned.keysWithNewerMessages()));
    List<String> warnings = new ArrayList<>();
    if (selection.behindBacklog() > 0) {
      warnings.add(
          "Left out, since the group's backlog may have them: "
              + PageFormatter.formatCount(selection.behindBacklog(), "message"));
    }
    Operator operator = new Operator(operatorName, false);
    return ChangePlan.of("Resend", planned.planned(), effect, () -> resend(lackingIds, operator))
        .withWarnings(warnings);
  }

  /** Whether a resend would take this message. */
  static boolean isLacking(JudgedMessage message) {
    ResendSelection alone = new ResendSelection(null);
    alone.addIfLacking(message, false);
    return alone.size() > 0;
  }

  private ChangePlan.Result resend(Set<String> ids, Operator operator) {
    Gap gap = currentGap.get();
    Resender.Result done =
        judge.resend(judge.selectLacking(judge.judge(gap), ids::contains), operator);
    String sent = PageFormatter.formatCount(done.confirmed(), "message") + " sent again.";
    List<String> warnings =
        new ArrayList<>(GroupCopies.describeFailure(done, false).stream().toList());
    try {
      if (warnings.isEmpty() && closeOnceSettled(gap, operator)) {
        return ChangePlan.Result.of(sent + " Nothing of the gap is lacking now, so it is closed.");
      }
    } catch (InterruptedException closing) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException failed) {
      warnings.add("Their effects could not be checked: " + failed.getMessage());
    }
    return new ChangePlan.Result(
        sent + " The gap turns green when all its messages have taken effect.", warnings);
  }

  private boolean closeOnceSettled(Gap gap, Operator operator) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + MAX_WAIT_FOR_EFFECTS.toNanos();
    do {
      Threads.pause(Machine.REAL, POLL_INTERVAL);
      CheckedGap checked = judge.judge(gap);
      if (checked.state() != CheckedGap.State.LACKING) {
        return judge.closeIfSettled(checked, operator);
      }
    } while (System.nanoTime() - deadlineNanos < 0);
    return false;
  }

  ChangePlan planClose(String operatorName) {
    Supplier<CheckedGap> settled =
        () -> {
          CheckedGap checked = judge.judge(currentGap.get());
          if (checked.state() != CheckedGap.State.SETTLED) {
            throw new IllegalStateException(
                "Not all messages of the gap have taken effect: look at it again");
          }
          return checked;
        };
    String group = PageFormatter.formatName(settled.get().gap().group());
    return new ChangePlan(
        "Close the gap",
        "Group %s lacks none of its messages, and no longer reports it.".formatted(group),
        List.of(),
        null,
        false,
        () -> {
          var _ = judge.closeIfSettled(settled.get(), new Operator(operatorName, false));
          return ChangePlan.Result.of("The gap is closed.");
        });
  }
}
