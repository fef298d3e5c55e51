// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.repair.ChangeResult;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * How the console shows the plan of a change, and the call that applies that plan.
 *
 * @param actionLabel the verb with the number of messages, such as {@code Replay 40 messages}
 * @param effectDescription what follows from it
 * @param warnings what the operator should know first
 * @param correctedBody the new body, if there is one
 * @param irreversible whether it cannot be undone
 * @param applyChange makes the change; null if there is nothing to change
 */
record ChangePlan(
    String actionLabel,
    String effectDescription,
    List<String> warnings,
    byte @Nullable [] correctedBody,
    boolean irreversible,
    @Nullable Supplier<ChangeResult> applyChange) {

  /** Runs a dry run. Its failure, and that of the change, is shown to the operator. */
  interface DryRun {
    ChangePlan run(String operatorName);
  }

  /**
   * A requested change.
   *
   * @param backLink the page that shows its effect
   */
  record Request(ConsoleLink backLink, DryRun dryRun) {}

  static ChangePlan of(String verb, long messages, String effect, Supplier<ChangeResult> change) {
    String action = verb + " " + PageFormatter.formatCount(messages, "message");
    return new ChangePlan(action, effect, List.of(), null, false, messages == 0 ? null : change);
  }

  ChangePlan withWarnings(List<String> newWarnings) {
    return new ChangePlan(
        actionLabel, effectDescription, newWarnings, correctedBody, irreversible, applyChange);
  }

  ChangePlan withBody(byte @Nullable [] corrected) {
    return new ChangePlan(
        actionLabel, effectDescription, warnings, corrected, irreversible, applyChange);
  }

  ChangePlan asIrreversible() {
    return new ChangePlan(
        actionLabel, effectDescription, warnings, correctedBody, true, applyChange);
  }
}
