// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.letters;

import io.bowline.cli.access.LetterStoreOptions;
import io.bowline.cli.command.DeadLetterFilterOptions;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.TextTable;
import io.bowline.replay.DiscardReport;
import io.bowline.replay.ReplayBuilder;
import java.util.function.Consumer;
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
public final class DeadLetterDiscardCommand extends DeadLetterChangeCommand<DiscardReport> {
  @Mixin private final DeadLetterFilterOptions letterFilter = new DeadLetterFilterOptions();
  @Mixin private final LetterStoreOptions store = new LetterStoreOptions();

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
        letterFilter.ids(),
        letters ->
            deadLetterOptions.withStore(
                letterFilter.applyTo(all ? letters.all() : letters).limit(limit), store));
  }

  @Override
  DiscardReport applyChange(ReplayBuilder selected, Consumer<String> onLetterId) {
    return selected.discard(deadLetterOptions.timeLimit(), onLetterId);
  }

  @Override
  boolean isComplete(DiscardReport report) {
    return report.complete();
  }

  @Override
  boolean printAndCheckReport(DiscardReport report) {
    output.printResult(
        CommandOutput.fields(
            "dryRun", report.dryRun(),
            "discarded", report.discarded(),
            "ids", report.ids(),
            "comesAgain", report.comesAgain(),
            "end", report.end().name(),
            "complete", report.complete(),
            "unchecked",
                deadLetterOptions.uncheckedToJson(
                    report.end(), report.complete(), report.trouble()),
            "losses", DeadLetterCommandOptions.lossesToJson(report.losses()),
            "trouble", output.hideSecrets(report.trouble())),
        () -> printReport(report));
    boolean intact = deadLetterOptions.checkNoLossOrWarn(report.losses());
    return deadLetterOptions.checkDoneOrWarn(report.end(), report.complete(), report.trouble())
        && intact;
  }

  private void printReport(DiscardReport report) {
    if (!report.ids().isEmpty()) {
      TextTable table = new TextTable("ID");
      report.ids().forEach(table::addRow);
      output.print(table);
    }
    if (report.ids().size() < report.discarded()) {
      output.print("Only the first %d are named.".formatted(report.ids().size()));
    }
    output.print(report.discarded() + (report.dryRun() ? " would be discarded" : " discarded"));
  }
}
