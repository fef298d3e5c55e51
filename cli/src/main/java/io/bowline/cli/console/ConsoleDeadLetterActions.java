// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.console.DeadLetterAccess.LetterFilter;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.replay.DiscardReport;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.transport.Loss;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Replays, corrects and discards dead letters. A change takes only the letters that its dry run has
 * seen, so those that arrive or fail again meanwhile stay. Thread-safe.
 */
final class ConsoleDeadLetterActions {
  /**
   * The most dead letters that one confirmed change may affect, since their ids are kept in memory.
   */
  static final int MAX_LETTERS_PER_CHANGE = 25_000;

  private static final Map<Fate, String> SKIP_REASONS_BY_FATE =
      Map.of(
          Fate.REPLAYED_TOO_OFTEN,
              "replayed too often; use bowline dead-letters replay --max-replays",
          Fate.NO_ORIGIN, "the original topic is not known",
          Fate.REFUSED, "refused by the topic",
          Fate.KEY_WAITS, "an earlier message of the key was refused");

  private final DeadLetterAccess letters;

  /** A replay or a discard, or its dry run. It passes on the id of each letter that it takes. */
  private interface LetterOperation {
    Outcome applyTo(ReplayBuilder selected, Consumer<String> onLetterId);
  }

  private record Outcome(long letterCount, String pastTenseVerb, List<String> warnings) {}

  /** The dead letters that a dry run has selected, to which the confirmed change is limited. */
  private static final class DryRunSelection {
    private final Set<LetterIdentity> selectedLetters = new HashSet<>();
    private int lastFingerprint;
    @Nullable String firstReason;

    /**
     * Identifies one dead letter by its message id and a hash of its failure time and replay count,
     * since a message that fails again keeps its id.
     */
    private record LetterIdentity(String id, int fingerprint) {}

    private static int fingerprintOf(Received letter) {
      Map<String, String> headers = letter.headers();
      return Objects.hash(
          headers.get(DeadLetterHeaders.AT), headers.get(DeadLetterHeaders.REPLAYS));
    }

    /**
     * Remembers a letter's fingerprint, and accepts the letter. A dry run calls this filter for
     * each letter just before it selects it.
     */
    boolean recordCandidate(Received letter) {
      lastFingerprint = fingerprintOf(letter);
      firstReason =
          firstReason == null ? letter.headers().get(DeadLetterHeaders.REASON) : firstReason;
      return true;
    }

    void selectLastCandidate(String id) {
      selectedLetters.add(new LetterIdentity(id, lastFingerprint));
    }

    ReplayBuilder restrictToSelection(ReplayBuilder builder) {
      return builder
          .ids(selectedLetters.stream().map(LetterIdentity::id).collect(Collectors.toSet()))
          .where(letter ->
              selectedLetters.contains(new LetterIdentity(letter.id(), fingerprintOf(letter))));
    }
  }

  ConsoleDeadLetterActions(DeadLetterAccess letters) {
    this.letters = letters;
  }

  ChangePlan.Request replayRequest(HttpRequestParameters parameters) {
    LetterFilter choice = LetterFilter.of(parameters);
    return changeRequest(
        choice,
        who ->
            planChange(
                choice,
                who,
                "Replay",
                describeReplayEffect(choice),
                ConsoleDeadLetterActions::replayLetters));
  }

  /**
   * Builds the request to replay one dead letter with an edited body. A person has looked at this
   * letter, so the limit of replays does not apply.
   */
  ChangePlan.Request correctRequest(HttpRequestParameters parameters) {
    parameters.requiredAllowingBlank("id");
    LetterFilter choice = LetterFilter.of(parameters);
    byte[] body = parameters.editedBody();
    LetterOperation run =
        (one, ids) -> replayLetters(one.body(body).maxReplays(Integer.MAX_VALUE), ids);
    return changeRequest(
        choice,
        who ->
            planChange(choice, who, "Correct and replay", describeReplayEffect(choice), run)
                .withBody(body));
  }

  ChangePlan.Request discardRequest(HttpRequestParameters parameters) {
    LetterFilter choice = LetterFilter.of(parameters);
    String effect =
        "Removed for good from the dead letters of %s in %s, and never handled."
            .formatted(
                PageFormatter.formatName(choice.group().groupName()),
                PageFormatter.formatName(choice.group().topic()));
    return changeRequest(
        choice,
        who ->
            planChange(choice, who, "Discard", effect, ConsoleDeadLetterActions::discardLetters)
                .asIrreversible());
  }

  private static String describeReplayEffect(LetterFilter choice) {
    return ("Sent to group %s only, after newer messages of the same keys. Other groups skip a"
            + " replay, unless they use a plain client or an older Bowline.")
        .formatted(PageFormatter.formatName(choice.group().groupName()));
  }

  private static ChangePlan.Request changeRequest(LetterFilter choice, ChangePlan.DryRun dryRun) {
    return new ChangePlan.Request(choice.group().link("/dead-letters/causes"), dryRun);
  }

  private ChangePlan planChange(
      LetterFilter choice,
      String operatorName,
      String verb,
      String effect,
      LetterOperation operation) {
    DryRunSelection seen = new DryRunSelection();
    Outcome dry =
        letters.read(
            choice,
            all ->
                operation.applyTo(
                    all.where(seen::recordCandidate).dryRun().limit(MAX_LETTERS_PER_CHANGE),
                    seen::selectLastCandidate));
    int count = (int) dry.letterCount;
    List<String> warnings = new ArrayList<>(dry.warnings);
    if (count == MAX_LETTERS_PER_CHANGE) {
      warnings.add(
          "These are only the first. Repeat the change for the others, or use the command line.");
    }
    Supplier<ChangePlan.Result> change =
        () ->
            toResult(
                letters.runUnderGroupLock(
                    choice,
                    all ->
                        operation.applyTo(
                            seen.restrictToSelection(all).limit(count).by(operatorName), id -> {})),
                count);
    return ChangePlan.of(verb, count, effect + describeSelection(choice, seen.firstReason), change)
        .withWarnings(warnings);
  }

  /**
   * Describes for the operator which dead letters are selected. The id of a cause means nothing to
   * a reader, so the failure reason of its first letter is shown.
   */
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

  private static ChangePlan.Result toResult(Outcome outcome, int confirmedCount) {
    List<String> warnings = new ArrayList<>(outcome.warnings);
    if (outcome.letterCount < confirmedCount) {
      warnings.add(
          "You confirmed %s. Look at the dead letters again."
              .formatted(PageFormatter.formatCount(confirmedCount, "message")));
    }
    return new ChangePlan.Result(
        PageFormatter.formatCount(outcome.letterCount, "message")
            + " "
            + outcome.pastTenseVerb
            + ".",
        warnings);
  }

  private static Outcome replayLetters(ReplayBuilder selected, Consumer<String> onLetterId) {
    Consumer<ReplayReport.Entry> note =
        entry -> {
          if (entry.fate() == Fate.REPLAYED) {
            onLetterId.accept(entry.id());
          }
        };
    ReplayReport report = selected.onResult(note).run(DeadLetterAccess.OPERATION_TIMEOUT);
    List<String> warnings =
        collectWarnings(
            DeadLetterAccess.describeIncompleteRead(
                report.end(), report.complete(), report.trouble()),
            report.losses(),
            report.comesAgain());
    warnings.addAll(report.warnings());
    for (Fate fate : Fate.values()) {
      if (SKIP_REASONS_BY_FATE.containsKey(fate) && report.count(fate) > 0) {
        warnings.add(
            "Left out: %s (%s)."
                .formatted(
                    PageFormatter.formatCount(report.count(fate), "message"),
                    SKIP_REASONS_BY_FATE.get(fate)));
      }
    }
    if (report.outOfOrder() > 0) {
      warnings.add(
          "Out of order; check their keys: "
              + PageFormatter.formatCount(report.outOfOrder(), "message"));
    }
    return new Outcome(report.replayed(), "replayed", warnings);
  }

  private static Outcome discardLetters(ReplayBuilder selected, Consumer<String> onLetterId) {
    DiscardReport report = selected.discard(DeadLetterAccess.OPERATION_TIMEOUT, onLetterId);
    return new Outcome(
        report.discarded(),
        "discarded",
        collectWarnings(
            DeadLetterAccess.describeIncompleteRead(
                report.end(), report.complete(), report.trouble()),
            report.losses(),
            report.comesAgain()));
  }

  private static List<String> collectWarnings(
      Optional<String> incompleteReadWarning, List<Loss> losses, long unacknowledgedCount) {
    List<String> warnings = new ArrayList<>();
    incompleteReadWarning.ifPresent(warnings::add);
    losses.forEach(loss -> warnings.add(DeadLetterAccess.describeLoss(loss)));
    if (unacknowledgedCount > 0) {
      warnings.add(
          "Not acknowledged, and so listed again: "
              + PageFormatter.formatCount(unacknowledgedCount, "message"));
    }
    return warnings;
  }
}
