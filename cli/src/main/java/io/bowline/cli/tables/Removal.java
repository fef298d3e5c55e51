// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.tables;

import io.bowline.cli.command.Change;
import io.bowline.cli.terminal.Exit;
import io.bowline.cli.terminal.Output;
import io.bowline.cli.text.Spans;
import io.bowline.engine.Plural;
import io.bowline.jdbc.engine.tables.StoreTables.Rows;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options and the last steps of a command that removes rows which are no longer used. */
final class Removal {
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

  @Mixin private final Change changeOptions = new Change();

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
      Output output, String owner, List<Rows> found, Instant now, Consumer<Duration> delete) {
    for (Rows rows : found) {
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
                  .formatted(owner, found.stream().map(Rows::table).toList()));
      delete.accept(minIdleTime);
    }
    output.printResult(
        Output.fields(
            "dryRun",
            changeOptions.isDryRun(),
            "tables",
            found.stream()
                .map(rows -> Output.fields("table", rows.table(), "rows", rows.count()))
                .toList()),
        () -> printRemovedRows(output, owner, found));
    return Exit.of(!found.isEmpty());
  }

  private void printRemovedRows(Output output, String owner, List<Rows> found) {
    if (found.isEmpty()) {
      output.print("No row of " + owner + " is found: bowline tables list shows the names");
    }
    for (Rows rows : found) {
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
