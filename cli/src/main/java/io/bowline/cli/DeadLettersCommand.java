// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code bowline dead-letters}: lists, shows and replays the dead letters of a group. */
@Command(
    name = "dead-letters",
    description = "Lists the dead letters of a group, shows one, or replays them.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "",
      "All three read as group GROUP.replay, and change only what they replay. On RabbitMQ and"
          + " RocketMQ",
      "that group must exist: create it together with the dead-letter topic (bowline ensure).",
      "On RabbitMQ each look counts against the delivery limit of the queue."
    })
final class DeadLettersCommand implements Runnable {
  @Spec private CommandSpec spec = CommandSpec.create();

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Shows this help.")
  void help(boolean wanted) {
    // The library shows it.
  }

  static CommandLine commandLine(Terminal terminal) {
    return new CommandLine(new DeadLettersCommand())
        .addSubcommand(new LetterListCommand(terminal))
        .addSubcommand(new LetterShowCommand(terminal))
        .addSubcommand(new LetterReplayCommand(terminal));
  }

  @Override
  public void run() {
    throw new ParameterException(spec.commandLine(), "Name an action: list, show or replay");
  }
}
