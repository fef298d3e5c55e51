// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.tables;

import io.bowline.Bowline;
import io.bowline.audit.Fact;
import io.bowline.cli.access.MultiStoreOptions;
import io.bowline.cli.access.StoreConnector;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.repair.PauseGroup;
import io.bowline.cli.terminal.CommandExceptionHandler;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.jdbc.engine.tables.StoreTableAdmin;
import io.bowline.jdbc.engine.tables.StoreTableAdmin.RowSummary;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code bowline tables remove-group} removes a retired group's rows of inbox, version guard,
 * dedupe, attempts and recorded letters.
 */
@Command(
    name = "remove-group",
    description =
        "Removes a retired group's rows of inbox, version guard, dedupe, attempts and letters.",
    footer = {
      "",
      "Afterwards the group would process a duplicate again, and its version guard knows no key.",
      "It is refused while the broker reports a consumer of the group. To clear one store that a",
      "running group no longer uses, give --table and --unused. If the broker cannot report",
      "consumers, as RocketMQ cannot, give --unused. Exit status 1 if it is refused or finds no"
          + " row.",
      UnusedRowRemover.JSON_HELP,
      "",
      "  bowline tables remove-group kafka://localhost:9092 beans.deduct old-service \\",
      "      --store jdbc:postgresql://db/beans --store-user me --dry-run"
    })
public final class RemoveGroupCommand extends Subcommand.BrokerCommand {
  @Parameters(index = "1", paramLabel = "TOPIC", description = "The topic.")
  private String topic = "";

  @Parameters(index = "2", paramLabel = "GROUP", description = "The group.")
  private String group = "";

  @Option(
      names = "--table",
      paramLabel = "TABLE",
      description = "Only this table, such as bowline_dedupe; may be repeated.")
  private Set<String> selectedTables = new LinkedHashSet<>();

  @Mixin private final MultiStoreOptions stores = new MultiStoreOptions();
  @Mixin private final UnusedRowRemover rowRemover = new UnusedRowRemover();

  private final Terminal terminal;

  public RemoveGroupCommand(Terminal terminal) {
    super(terminal);
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    List<StoreConnector> logins = stores.createConnectors(terminal, brokerOptions.timeout());
    if (logins.size() != 1) {
      throw new WrongUsage("Give one --store, with the jdbc: address of the group's database");
    }
    if (!StoreTableAdmin.groupTableNames().containsAll(selectedTables)) {
      throw new WrongUsage(
          "--table is one of " + String.join(", ", StoreTableAdmin.groupTableNames()));
    }
    StoreTableAdmin tables = new StoreTableAdmin(logins.getFirst().database("tables"));
    String whose = "group " + group + " of " + topic;
    refuseIfRunning(whose);
    refuseIfPaused(logins.getFirst());
    List<RowSummary> found =
        StoreTableAdmin.groupTableNames().stream()
            .filter(table -> selectedTables.isEmpty() || selectedTables.contains(table))
            .flatMap(table -> tables.summarizeGroup(table, topic, group).stream())
            .toList();
    Instant now = tables.readDatabaseTime();
    int status =
        rowRemover.removeIfIdle(
            output,
            whose,
            found,
            now,
            idle -> found.forEach(rows -> tables.deleteUpTo(rows, now.minus(idle))));
    if (selectedTables.isEmpty()) {
      output.printToStderr("What the group has in a retry store and gap store is not removed");
    }
    return status;
  }

  /** The consumers of a paused group may have left it, and need its rows when they return. */
  private void refuseIfPaused(StoreConnector store) {
    try {
      if ((selectedTables.isEmpty() || !rowRemover.hasOperatorConfirmedUnused())
          && new PauseGroup(store.openPlacementStore()).findPause(group).isPresent()) {
        throw new IllegalStateException(
            "Nothing is removed: group %s is only paused. If it is retired, run bowline resume first"
                .formatted(group));
      }
    } catch (UnreadableTable noPlacements) {
      CommandExceptionHandler.logStackTrace(noPlacements); // then no pause is stored here either
    }
  }

  private void refuseIfRunning(String groupDescription) {
    Fact<Boolean> running = hasMembers();
    if (running.value().isEmpty() && !rowRemover.hasOperatorConfirmedUnused()) {
      throw new IllegalStateException(
          "Nothing is removed: whether %s has a consumer is unknown (%s). If it has none, add --unused"
              .formatted(groupDescription, running.why()));
    }
    if (running.value().orElse(false)
        && (selectedTables.isEmpty() || !rowRemover.hasOperatorConfirmedUnused())) {
      throw new IllegalStateException(
          ("Nothing is removed: %s has a running consumer. If it no longer uses one of its stores,"
                  + " name that by --table, and add --unused")
              .formatted(groupDescription));
    }
  }

  /**
   * Whether the group has members. That is unknown if the broker does not know the group: the topic
   * or the group may have been deleted, or this may be another broker.
   */
  private Fact<Boolean> hasMembers() {
    try (Bowline bowline = brokerOptions.connect()) {
      Fact<Boolean> running = bowline.admin().hasMembers(topic, group);
      return running.value().orElse(true) || bowline.admin().groups(topic).contains(group)
          ? running
          : Fact.unknown("this broker does not know the group", "");
    } catch (TransportException failure) {
      if (failure.verdict() != Verdict.REFUSED) {
        throw failure;
      }
      return Fact.unknown(String.valueOf(failure.getMessage()), "");
    }
  }
}
