// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.tables;

import io.bowline.cli.command.ChangeOptions;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.text.Spans;
import io.bowline.engine.Plural;
import io.bowline.jdbc.engine.tables.StoreTableAdmin.RowSummary;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options and the last steps of a command that removes rows which are no longer used. */
final class UnusedRowRemover {
  static final String JSON_HELP = "JSON: dryRun, tables[] with table, rows.";

  @Option(
      names = "--idle",
      paramLabel = "SPAN",
      defaultValue = "15d",
      description = "Refuses if a row was written within this time, ${DEFAULT-VALUE} by default.")
  private Duration minIdleTime = Duration.ZERO;

  @Option(
      names = "--unused",
      description = "States that no running service uses these rows, where that cannot be checked.")
  private boolean operatorConfirmedUnused;

  @Mixin private final ChangeOptions changeOptions = new ChangeOptions();

  boolean hasOperatorConfirmedUnused() {
    return operatorConfirmedUnused;
  }

  /**
   * Removes rows, unless one of them is recent.
   *
   * @param owner such as {@code outbox shop}
   * @param now the database's time
   * @param delete deletes those that are older than its argument
   */
  int removeIfIdle(
      CommandOutput output,
      String owner,
      List<RowSummary> found,
      Instant now,
      Consumer<Duration> delete) {
    for (RowSummary rows : found) {
      if (rows.newest().isAfter(now.minus(minIdleTime))) {
        throw new IllegalStateException(
            ("Nothing is removed: a row of %s in table %s was written at %s, within the last %s."
                    + " Wait, or shorten --idle if no message can arrive or be needed again")
                .formatted(owner, rows.table(), rows.newest(), Spans.shown(minIdleTime)));
      }
    }
    if (!found.isEmpty() && !changeOptions.isDryRun()) {
      changeOptions
          .operator()
          .log(
              "began to remove the rows of %s from %s"
                  .formatted(owner, found.stream().map(RowSummary::table).toList()));
      delete.accept(minIdleTime);
    }
    output.printResult(
        CommandOutput.fields(
            "dryRun",
            changeOptions.isDryRun(),
            "tables",
            found.stream()
                .map(rows -> CommandOutput.fields("table", rows.table(), "rows", rows.count()))
                .toList()),
        () -> printRemovedRows(output, owner, found));
    return ExitStatus.of(!found.isEmpty());
  }

  private void printRemovedRows(CommandOutput output, String owner, List<RowSummary> found) {
    if (found.isEmpty()) {
      output.print("No row of " + owner + " is found: bowline tables list shows the names");
    }
    for (RowSummary rows : found) {
      output.print(
          "%s %s of %s from %s"
              .formatted(
                  changeOptions.isDryRun() ? "Would remove" : "Removed",
                  Plural.of(rows.count(), "row", "rows"),
                  owner,
                  rows.table()));
    }
  }
}
