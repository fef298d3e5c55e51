// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.retries;

import io.bowline.cli.command.ChangeOptions;
import io.bowline.cli.repair.ChangeStoredKeys;
import io.bowline.cli.repair.ChangeStoredKeys.Action;
import io.bowline.cli.repair.ChangeStoredKeys.Step;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.EscapedArgumentOption;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.retrystore.StoredKeys;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A command of {@code bowline retries} that changes keys, or says why it cannot. */
abstract class RetriesChangeCommand extends RetriesCommand.SingleGroupCommand {
  /** The line about the JSON output in the help of each command that changes keys. */
  static final String JSON_HELP =
      "JSON: topic, group, dryRun, complete, keys[] with key and refusal (null if it was changed).";

  @Mixin private final ChangeOptions changeOptions = new ChangeOptions();

  RetriesChangeCommand(Terminal terminal) {
    super(terminal);
  }

  /**
   * Makes the change unless this is a dry run, and returns the exit status.
   *
   * @param complete whether these are all keys that were asked for
   */
  int changeKeys(StoredKeys keys, Action action, List<String> names, boolean complete) {
    ChangeStoredKeys change = new ChangeStoredKeys(keys, topic, group);
    ChangeStoredKeys.Plan plan = change.plan(action, names.stream().distinct().toList());
    List<Step> steps =
        changeOptions.isDryRun() ? plan.steps() : change.apply(plan, changeOptions.operatorName());
    List<Step> changed = steps.stream().filter(step -> step.refusal() == null).toList();
    for (Step step : steps) {
      if (step.refusal() != null) {
        output.printToStderr(
            step.refusal()
                + (step.found() == null ? EscapedArgumentOption.ESCAPED_OPTION_HINT : ""));
      }
    }
    output.printResult(
        CommandOutput.fields(
            "topic", topic,
            "group", group,
            "dryRun", changeOptions.isDryRun(),
            "complete", complete,
            "keys",
                steps.stream()
                    .map(one -> CommandOutput.fields("key", one.key(), "refusal", one.refusal()))
                    .toList()),
        () ->
            changed.forEach(step ->
                output.print(
                    "Key %s %s %s"
                        .formatted(step.key(), changeOptions.verbIsOrWouldBe(), plan.effect()))));
    if (!changed.isEmpty()) {
      changeOptions.printOutcome(output, () -> change.awaitOutcome(action, changed));
    }
    return ExitStatus.of(complete && changed.size() == steps.size());
  }

  /** A command that changes the first message of a parked key. */
  abstract static class FirstMessageCommand extends RetriesChangeCommand {
    @Option(names = "--key", required = true, paramLabel = "KEY", description = "The parked key.")
    private String key = "";

    @Option(
        names = "--id",
        required = true,
        paramLabel = "ID",
        description = "The id of its first message, so that a repeated command changes no other.")
    private String id = "";

    @Mixin private final EscapedArgumentOption escapes = new EscapedArgumentOption();

    FirstMessageCommand(Terminal terminal) {
      super(terminal);
    }

    String id() {
      return escapes.unescape(id);
    }

    int changeKey(StoredKeys keys, Action action) {
      return changeKeys(keys, action, List.of(escapes.unescape(key)), true);
    }
  }
}
