// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.retries;

import io.bowline.cli.command.ChangeOptions;
import io.bowline.cli.repair.KeyRepair;
import io.bowline.cli.repair.KeyRepair.Outcome;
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

  KeyRepair newKeyRepair(StoredKeys keys) {
    return new KeyRepair(keys, topic, group, changeOptions.operator(), this::describeAbsentKey);
  }

  /** Prints why a key was not changed, or else, unless the output is JSON, how it was changed. */
  Outcome printOutcome(Outcome outcome) {
    if (outcome.refusal() != null) {
      output.printToStderr(outcome.refusal());
    } else if (!output.isJson()) {
      output.print(
          "Key %s %s %s"
              .formatted(outcome.key(), changeOptions.verbIsOrWouldBe(), outcome.effect()));
    }
    return outcome;
  }

  /**
   * Prints the outcomes if the output is JSON, and returns the exit status.
   *
   * @param complete whether they cover all keys that were asked for
   */
  int reportOutcomes(List<Outcome> outcomes, boolean complete) {
    if (output.isJson()) {
      output.printJsonDocument(
          CommandOutput.fields(
              "topic",
              topic,
              "group",
              group,
              "dryRun",
              changeOptions.isDryRun(),
              "complete",
              complete,
              "keys",
              outcomes.stream()
                  .map(one -> CommandOutput.fields("key", one.key(), "refusal", one.refusal()))
                  .toList()));
    }
    return ExitStatus.of(complete && outcomes.stream().allMatch(one -> one.refusal() == null));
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

    String key() {
      return escapes.unescape(key);
    }

    String id() {
      return escapes.unescape(id);
    }

    int reportOutcome(Outcome outcome) {
      return reportOutcomes(List.of(printOutcome(outcome)), true);
    }
  }
}
