// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.command;

import io.bowline.cli.repair.ResendToGroup;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.repair.engine.Resender;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Prints the result of a command that resends chosen messages to one group. */
public record ResendReport(CommandOutput output, ChangeOptions options, ResendToGroup change) {
  /**
   * Prints a result, and returns whether all copies were sent.
   *
   * @param fields the command's own fields of the JSON
   */
  public boolean print(Resender.Result result, Map<String, @Nullable Object> fields) {
    long resent = options.isDryRun() ? result.planned() : result.confirmed();
    fields.putAll(
        CommandOutput.fields(
            "topic", change.topic(),
            "group", change.group(),
            "resent", resent,
            "keysWithNewerMessages", result.keysWithNewerMessages(),
            "dryRun", options.isDryRun()));
    output.printResult(
        fields,
        () ->
            output.print(
                "%s to group %s of %s. %s."
                    .formatted(
                        options.describeMessages(resent, "resent"),
                        change.group(),
                        change.topic(),
                        result.describeOrder())));
    Optional<String> failure = result.describeFailure().filter(_ -> !options.isDryRun());
    failure.ifPresent(output::printToStderr);
    return failure.isEmpty();
  }
}
