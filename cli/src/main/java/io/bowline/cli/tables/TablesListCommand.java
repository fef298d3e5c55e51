// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.tables;

import io.bowline.cli.command.Subcommand;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.TextTable;
import io.bowline.jdbc.engine.tables.StoreTableAdmin;
import io.bowline.jdbc.engine.tables.StoreTableAdmin.RowSummary;
import io.bowline.jdbc.engine.tables.StoreTableAdmin.TableSize;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/**
 * {@code bowline tables list} shows the size of each table that can grow, and its oldest and newest
 * rows.
 */
@Command(
    name = "list",
    description = "Shows the size of each table that can grow, and its oldest and newest rows.",
    footer = {
      "",
      "Changes nothing, but reads each table whole: on a large database, use a replica.",
      "An owner is a group, an outbox or a source. Tables that the account may not read are left",
      "out. Exit status 1 if none is found.",
      "JSON: tables[] with table, bytes, owners[] (owner, topic, rows, oldest, newest).",
      "",
      "  bowline tables list jdbc:postgresql://db/beans --store-user me"
    })
public final class TablesListCommand extends Subcommand.StoreCommand {
  public TablesListCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    List<TableSize> sizes = new StoreTableAdmin(store.database("tables")).measureSizes();
    output.printResult(
        CommandOutput.fields("tables", sizes.stream().map(TablesListCommand::toJson).toList()),
        () -> printSizes(sizes));
    return ExitStatus.of(!sizes.isEmpty());
  }

  private void printSizes(List<TableSize> sizes) {
    if (sizes.isEmpty()) {
      output.print("This account can read no table of Bowline here: check database and schema");
      return;
    }
    TextTable table = new TextTable("TABLE", "SIZE", "OWNER", "TOPIC", "ROWS", "OLDEST", "NEWEST");
    for (TableSize size : sizes) {
      String bytes = String.format(Locale.ROOT, "%.1f MB", size.bytes() / 1e6);
      if (size.rows().isEmpty()) {
        table.addRow(size.table(), bytes, "-", "-", 0, "-", "-");
      }
      for (RowSummary rows : size.rows()) {
        table.addRow(
            size.table(),
            bytes,
            rows.owner().isEmpty() ? "-" : rows.owner(),
            rows.topic().isEmpty() ? "-" : rows.topic(),
            rows.count(),
            rows.oldest().truncatedTo(ChronoUnit.SECONDS),
            rows.newest().truncatedTo(ChronoUnit.SECONDS));
        bytes = ""; // the size is that of the whole table, so it is shown once
      }
    }
    output.print(table);
  }

  private static Map<String, @Nullable Object> toJson(TableSize size) {
    return CommandOutput.fields(
        "table",
        size.table(),
        "bytes",
        size.bytes(),
        "owners",
        size.rows().stream().map(TablesListCommand::toJson).toList());
  }

  private static Map<String, @Nullable Object> toJson(RowSummary rows) {
    return CommandOutput.fields(
        "owner",
        rows.owner().isEmpty() ? null : rows.owner(),
        "topic",
        rows.topic().isEmpty() ? null : rows.topic(),
        "rows",
        rows.count(),
        "oldest",
        rows.oldest().toString(),
        "newest",
        rows.newest().toString());
  }
}
