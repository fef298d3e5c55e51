// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.tables;

import io.bowline.cli.command.Subcommand;
import io.bowline.cli.repair.NamedOutbox;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.engine.tables.StoreTableAdmin;
import io.bowline.jdbc.engine.tables.StoreTableAdmin.RowSummary;
import java.util.List;
import javax.sql.DataSource;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * {@code bowline tables remove-sent} removes the sent messages of an outbox that no longer has
 * keepSent.
 */
@Command(
    name = "remove-sent",
    description = "Removes the sent messages of an outbox that no longer has keepSent.",
    footer = {
      "",
      "Afterwards they cannot be resent. Messages that wait are not touched. While a relay of the",
      "outbox runs, give --unused. Exit status 1 if it is refused or finds no row.",
      UnusedRowRemover.JSON_HELP,
      "",
      "  bowline tables remove-sent jdbc:postgresql://db/trades --store-user me trades --dry-run"
    })
public final class RemoveSentCommand extends Subcommand.StoreCommand {
  @Parameters(
      index = "1",
      paramLabel = "NAME",
      description = "The name of the outbox; for a tenant also as in shop/north.")
  private String outboxName = "";

  @Mixin private final UnusedRowRemover rowRemover = new UnusedRowRemover();

  public RemoveSentCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    DataSource database = store.database("kept sent messages");
    String name =
        WrongUsage.wrapIllegalArgument(() -> NamedOutbox.find(store.outboxes(), outboxName)).name();
    JdbcOutbox outbox = JdbcOutbox.in(database, name);
    StoreTableAdmin tables = new StoreTableAdmin(database);
    List<RowSummary> kept = tables.summarizeSent(name);
    if (!kept.isEmpty()
        && !rowRemover.hasOperatorConfirmedUnused()
        && tables.hasRunningRelay(name)) {
      throw new IllegalStateException(
          "Nothing is removed: outbox %s has a running relay. If that has no keepSent, add --unused"
              .formatted(outboxName));
    }
    return rowRemover.removeIfIdle(
        output,
        "outbox " + outboxName,
        kept,
        tables.readDatabaseTime(),
        idle -> outbox.keepSent(idle).sent().purge(idle));
  }
}
