// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.letters;

import io.bowline.cli.command.LetterChoice;
import io.bowline.cli.terminal.Output;
import io.bowline.cli.terminal.Table;
import io.bowline.cli.terminal.Terminal;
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
public final class LetterDiscardCommand extends LetterChangeCommand<DiscardReport> {
  @Mixin private final LetterChoice letterFilter = new LetterChoice();

  @Option(names = "--all", description = "Discards all dead letters of the group.")
  private boolean all;

  @Option(names = "--limit", paramLabel = "N", description = "Stops after N were discarded.")
  private int limit = Integer.MAX_VALUE;

  public LetterDiscardCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    letterFilter.requireSelectionOrAll(all);
    return runChange(
        letterFilter.ids(),
        letters -> letterFilter.applyTo(all ? letters.all() : letters).limit(limit));
  }

  @Override
  DiscardReport applyChange(ReplayBuilder selected, Consumer<String> onLetterId) {
    return selected.discard(letters.timeLimit(), onLetterId);
  }

  @Override
  boolean isComplete(DiscardReport report) {
    return report.complete();
  }

  @Override
  boolean printAndCheckReport(DiscardReport report) {
    output.printResult(
        Output.fields(
            "dryRun", report.dryRun(),
            "discarded", report.discarded(),
            "ids", report.ids(),
            "comesAgain", report.comesAgain(),
            "end", report.end().name(),
            "complete", report.complete(),
            "unchecked", letters.uncheckedToJson(report.end(), report.complete(), report.trouble()),
            "losses", Letters.lossesToJson(report.losses()),
            "trouble", output.hideSecrets(report.trouble())),
        () -> printReport(report));
    boolean intact = letters.checkNoLossOrWarn(report.losses());
    return letters.checkDoneOrWarn(report.end(), report.complete(), report.trouble()) && intact;
  }

  private void printReport(DiscardReport report) {
    if (!report.ids().isEmpty()) {
      Table table = new Table("ID");
      report.ids().forEach(table::addRow);
      output.print(table);
    }
    if (report.ids().size() < report.discarded()) {
      output.print("Only the first %d are named.".formatted(report.ids().size()));
    }
    output.print(report.discarded() + (report.dryRun() ? " would be discarded" : " discarded"));
  }
}
