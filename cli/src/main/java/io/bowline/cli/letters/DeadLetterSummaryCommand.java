// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.letters;

import io.bowline.cli.command.DeadLetterFilterOptions;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.TextTable;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.replay.DeadLetterSummary.Cause;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code bowline dead-letters summary} counts the dead letters of a group by cause. */
@Command(
    name = "summary",
    description = "Counts the dead letters of a group by cause. Acknowledges nothing.",
    footer = {
      "",
      "A cause is an exception and its reason, apart from the words that have a digit.",
      "Exit status 1 if not all could be read, or if dead letters were lost.",
      "",
      "  bowline dead-letters summary kafka://localhost:9092 beans.dead bean-service --since 2h"
    })
public final class DeadLetterSummaryCommand extends Subcommand {
  @Mixin private final DeadLetterCommandOptions deadLetterOptions;
  @Mixin private final DeadLetterFilterOptions letterFilter = new DeadLetterFilterOptions();

  public DeadLetterSummaryCommand(Terminal terminal) {
    super(terminal);
    deadLetterOptions = new DeadLetterCommandOptions(terminal, output);
  }

  @Override
  public Integer call() {
    DeadLetterSummary summary = deadLetterOptions.readSummary(letterFilter::applyTo);
    output.printResult(
        CommandOutput.fields(
            "deadLetters", deadLetterOptions.deadLetterTopic(),
            "group", deadLetterOptions.group(),
            "complete", summary.complete(),
            "unchecked",
                deadLetterOptions.uncheckedToJson(
                    summary.end(), summary.complete(), summary.trouble()),
            "letters", summary.letters(),
            "others", summary.others(),
            "losses", DeadLetterCommandOptions.lossesToJson(summary.losses()),
            "causes", summary.causes().stream().map(DeadLetterSummaryCommand::toJson).toList()),
        () -> printSummary(summary));
    return ExitStatus.of(deadLetterOptions.checkCompleteWithoutLoss(summary));
  }

  private void printSummary(DeadLetterSummary summary) {
    TextTable table = new TextTable("CAUSE", "LETTERS", "FIRST", "LAST", "EXCEPTION", "REASON");
    for (Cause cause : summary.causes()) {
      String exception = cause.exception().substring(cause.exception().lastIndexOf('.') + 1);
      table.addRow(
          cause.id(),
          cause.letters(),
          formatTime(cause.first()),
          formatTime(cause.last()),
          exception,
          cause.describeReason());
    }
    if (summary.others() > 0) {
      table.addRow("others", summary.others());
    }
    if (table.lineCount() > 1) {
      output.print(table);
    }
    output.print(deadLetterOptions.describeCount(summary.letters(), summary.complete()));
  }

  private static String formatTime(Optional<Instant> time) {
    return time.map(at -> at.truncatedTo(ChronoUnit.SECONDS).toString()).orElse("-");
  }

  private static Map<String, @Nullable Object> toJson(Cause cause) {
    return CommandOutput.fields(
        "id", cause.id(),
        "exception", cause.exception(),
        "reason", cause.reason(),
        "letters", cause.letters(),
        "first", cause.first().map(Instant::toString).orElse(null),
        "last", cause.last().map(Instant::toString).orElse(null),
        "exampleId", cause.exampleId(),
        "exampleReason", cause.exampleReason());
  }
}
