// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.command;

import io.bowline.cli.terminal.WrongUsage;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** A command that only holds others, such as {@code bowline outbox}. */
@Command(synopsisSubcommandLabel = "COMMAND")
public final class CommandGroup implements Runnable {
  @Spec private CommandSpec spec = CommandSpec.create();

  private CommandGroup() {}

  /** Creates a parent command for two or more subcommands. */
  public static CommandLine of(
      String name, String description, List<Subcommand> commands, String... footer) {
    CommandLine group = new CommandLine(new CommandGroup()).setCommandName(name);
    group.getCommandSpec().usageMessage().description(description).footer(footer);
    commands.forEach(group::addSubcommand);
    return group;
  }

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Shows this help.")
  void help(boolean wanted) {
    // Picocli prints the help itself.
  }

  @Override
  public void run() {
    throw new WrongUsage("Name an action: " + describeSubcommands(spec));
  }

  /** The subcommands of a command, as a list for a sentence. */
  public static String describeSubcommands(CommandSpec command) {
    return String.join(", ", command.subcommands().keySet()).replaceFirst(", ([^,]+)$", " or $1");
  }
}
