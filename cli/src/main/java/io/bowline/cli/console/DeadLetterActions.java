// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.console.DeadLetterAccess.LetterFilter;
import io.bowline.cli.repair.ChangeDeadLetters;
import io.bowline.cli.repair.ChangeDeadLetters.Action;
import io.bowline.cli.repair.ChangeDeadLetters.Correct;
import io.bowline.cli.repair.ChangeDeadLetters.Discard;
import io.bowline.cli.repair.ChangeDeadLetters.Plan;
import io.bowline.cli.repair.ChangeDeadLetters.Replay;
import io.bowline.cli.repair.ChangeResult;
import io.bowline.replay.ReplayReport;
import io.bowline.replay.ReplayReport.Fate;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Shows the replays, corrections and discards of dead letters. Thread-safe. */
record DeadLetterActions(DeadLetterAccess letters, ConsoleStores stores) {
  private static final Map<Fate, String> SKIP_REASONS_BY_FATE =
      new EnumMap<>(
          Map.of(
              Fate.REPLAYED_TOO_OFTEN,
                  "replayed too often; use bowline dead-letters replay --max-replays",
              Fate.NO_ORIGIN, "the original topic is not known",
              Fate.REFUSED, "refused by the topic",
              Fate.KEY_WAITS, "an earlier message of the key was refused"));

  ChangePlan.Request replayRequest(HttpRequestParameters parameters) {
    return toRequest(parameters, new Replay());
  }

  ChangePlan.Request correctRequest(HttpRequestParameters parameters) {
    parameters.requiredAllowingBlank("id");
    return toRequest(parameters, new Correct(parameters.editedBody()));
  }

  ChangePlan.Request discardRequest(HttpRequestParameters parameters) {
    return toRequest(parameters, new Discard());
  }

  private ChangePlan.Request toRequest(HttpRequestParameters parameters, Action action) {
    LetterFilter choice = LetterFilter.of(parameters);
    ChangeDeadLetters change =
        new ChangeDeadLetters(action, stores.databases(), DeadLetterAccess.OPERATION_TIMEOUT);
    return new ChangePlan.Request(
        choice.group().link("/dead-letters/causes"),
        who -> show(change, choice, letters.read(choice, change::plan), who));
  }

  private ChangePlan show(ChangeDeadLetters change, LetterFilter choice, Plan plan, String who) {
    long count = plan.expected().report().replayed();
    Supplier<ChangeResult> apply =
        () ->
            toResult(
                change.action(),
                letters.runUnderGroupLock(choice, all -> change.apply(plan, all, who)).report(),
                count);
    String group = PageFormatter.formatName(choice.group().groupName());
    String selection = describeSelection(choice, plan.firstReason());
    String replay =
        ("Sent to group %s only, after newer messages of the same keys. Other groups skip a"
                + " replay, unless they use a plain client or an older Bowline.%s")
            .formatted(group, selection);
    String discard =
        "Removed for good from the dead letters of %s in %s, and never handled.%s"
            .formatted(group, PageFormatter.formatName(choice.group().topic()), selection);
    List<String> warnings = new ArrayList<>(plan.expected().orderWarnings());
    warnings.addAll(collectWarnings(plan.expected().report()));
    if (count == ChangeDeadLetters.MAX_REMEMBERED_LETTERS) {
      warnings.add(
          "These are only the first. Repeat the change for the others, or use the command line.");
    }
    ChangePlan shown =
        switch (change.action()) {
          case Replay _ -> ChangePlan.of("Replay", count, replay, apply);
          case Correct correct ->
              ChangePlan.of("Correct and replay", count, replay, apply).withBody(correct.body());
          case Discard _ -> ChangePlan.of("Discard", count, discard, apply).asIrreversible();
        };
    return shown.withWarnings(warnings);
  }

  /** The id of a cause means nothing to a reader, so the reason of its first letter is shown. */
  private static String describeSelection(LetterFilter choice, @Nullable String reason) {
    String key = choice.key() == null ? "" : " with key " + choice.key();
    if (choice.id() != null) {
      return "\nSelected: message " + choice.id() + key;
    }
    return choice.cause() == null
        ? "\nSelected: all causes" + key
        : "\nSelected: one cause%s, such as: %s"
            .formatted(key, Objects.requireNonNullElse(reason, "(no reason)"));
  }

  private static ChangeResult toResult(Action action, ReplayReport report, long confirmedCount) {
    List<String> warnings = collectWarnings(report);
    if (report.replayed() < confirmedCount) {
      warnings.add(
          "You confirmed %s. Look at the dead letters again."
              .formatted(PageFormatter.formatCount(confirmedCount, "message")));
    }
    return new ChangeResult(
        PageFormatter.formatCount(report.replayed(), "message")
            + (action instanceof Discard ? " discarded." : " replayed."),
        warnings);
  }

  private static List<String> collectWarnings(ReplayReport report) {
    List<String> warnings = new ArrayList<>();
    DeadLetterAccess.describeIncompleteRead(report.end(), report.complete(), report.trouble())
        .ifPresent(warnings::add);
    report.losses().forEach(loss -> warnings.add(DeadLetterAccess.describeLoss(loss)));
    warnings.addAll(report.warnings());
    BiConsumer<String, Long> addCount =
        (format, count) -> {
          if (count > 0) {
            warnings.add(format.replace("COUNT", PageFormatter.formatCount(count, "message")));
          }
        };
    addCount.accept("Not acknowledged, and so listed again: COUNT", report.comesAgain());
    SKIP_REASONS_BY_FATE.forEach(
        (fate, why) -> addCount.accept("Left out: COUNT (" + why + ").", report.count(fate)));
    addCount.accept("Out of order; check their keys: COUNT", report.outOfOrder());
    return warnings;
  }
}
