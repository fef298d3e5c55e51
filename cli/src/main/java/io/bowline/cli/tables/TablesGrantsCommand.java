// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.tables;

import io.bowline.cli.command.Subcommand;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.engine.tables.TableGrants;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bowline tables grants} prints the statements that give accounts their rights. */
@Command(
    name = "grants",
    description = "Prints the SQL that gives a service and its operators their rights.",
    footer = {
      "",
      "Connects to no database. Run the statements as the owner of the tables, after each upgrade.",
      "JSON: statements[].",
      "",
      "  bowline tables grants --service shop --operator operator --viewer viewer"
    })
public final class TablesGrantsCommand extends Subcommand {
  @Option(
      names = "--service",
      paramLabel = "ACCOUNT",
      description = "The account of a service; may be repeated.")
  private List<String> services = new ArrayList<>();

  @Option(
      names = "--operator",
      paramLabel = "ACCOUNT",
      description = "An account that may repair; may be repeated.")
  private List<String> operators = new ArrayList<>();

  @Option(
      names = "--viewer",
      paramLabel = "ACCOUNT",
      description = "An account that may only read; may be repeated.")
  private List<String> viewers = new ArrayList<>();

  @Option(
      names = "--checker",
      paramLabel = "ACCOUNT",
      description = "An account for bowline.inbox.senders, which reads no body; may be repeated.")
  private List<String> checkers = new ArrayList<>();

  @Option(
      names = "--only",
      paramLabel = "SCRIPT",
      split = ",",
      description = "Only the tables of these scripts, such as outbox,inbox; all by default.")
  private List<String> features = new ArrayList<>();

  public TablesGrantsCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    List<String> statements = WrongUsage.wrapIllegalArgument(this::listStatements);
    if (statements.isEmpty()) {
      throw new WrongUsage("Name an account with --service, --operator, --viewer or --checker");
    }
    output.printResult(
        CommandOutput.fields("statements", statements), () -> statements.forEach(output::print));
    return ExitStatus.OK;
  }

  private List<String> listStatements() {
    TableGrants grants = JdbcSchema.grants(features.toArray(String[]::new));
    return Stream.of(
            services.stream().map(grants::forService),
            operators.stream().map(grants::forOperator),
            viewers.stream().map(grants::forViewer),
            checkers.stream().map(TableGrants::forChecker))
        .flatMap(lists -> lists)
        .flatMap(List::stream)
        .toList();
  }
}
