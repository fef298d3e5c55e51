// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.letters;

import io.bowline.cli.command.DeadLetterFilterOptions;
import io.bowline.cli.repair.ChangeDeadLetters;
import io.bowline.cli.repair.ChangeDeadLetters.Outcome;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.TextTable;
import io.bowline.replay.ReplayReport;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bowline dead-letters discard} removes dead letters permanently, without sending them. */
@Command(
    name = "discard",
    description = "Removes dead letters permanently, without sending them. Try --dry-run first.",
    footer = {
      "",
      "Exit status 1 if an id was not found, or if it ended early. It can be run again.",
      "",
      "  bowline dead-letters discard kafka://localhost:9092 beans.dead bean-service"
          + " --cause 5f1c09a2be47"
    })
public final class DeadLetterDiscardCommand extends DeadLetterChangeCommand {
  @Mixin private final DeadLetterFilterOptions letterFilter = new DeadLetterFilterOptions();

  @Option(names = "--all", description = "Discards all dead letters of the group.")
  private boolean all;

  @Option(names = "--limit", paramLabel = "N", description = "Stops after N were discarded.")
  private int limit = Integer.MAX_VALUE;

  public DeadLetterDiscardCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    letterFilter.validateForChange(all);
    return runChange(
        new ChangeDeadLetters.Discard(),
        letterFilter.ids(),
        letters -> letterFilter.applyTo(all ? letters.all() : letters).limit(limit));
  }

  @Override
  boolean printOutcome(Outcome outcome) {
    ReplayReport report = outcome.report();
    List<String> ids = report.entries().stream().map(ReplayReport.Entry::id).toList();
    Map<String, @Nullable Object> json = toJson(report);
    json.putAll(CommandOutput.fields("discarded", report.replayed(), "ids", ids));
    output.printResult(json, () -> printReport(report, ids));
    return true;
  }

  private void printReport(ReplayReport report, List<String> ids) {
    if (!ids.isEmpty()) {
      TextTable table = new TextTable("ID");
      ids.forEach(table::addRow);
      output.print(table);
    }
    if (ids.size() < report.replayed()) {
      output.print("Only the first %d are named.".formatted(ids.size()));
    }
    output.print(report.replayed() + (report.dryRun() ? " would be discarded" : " discarded"));
  }
}
