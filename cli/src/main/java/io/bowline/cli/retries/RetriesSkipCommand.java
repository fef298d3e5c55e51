// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.retries;

import io.bowline.cli.repair.ChangeStoredKeys;
import io.bowline.cli.terminal.Terminal;
import picocli.CommandLine.Command;

/**
 * {@code bowline retries skip} gives up the first message of a parked key, and continues with the
 * next ones.
 */
@Command(
    name = "skip",
    description = "Gives up the first message of a parked key, and continues with the next ones.",
    footer = {
      "",
      "A member sends it to the dead letters, with its original body. Exit status 1 if the key is"
          + " not",
      "parked, or its first message has another id.",
      RetriesChangeCommand.JSON_HELP,
      "",
      "  bowline retries skip jdbc:postgresql://db/beans beans.deduct bean-service \\",
      "      --key=user-7 --id=019a…"
    })
public final class RetriesSkipCommand extends RetriesChangeCommand.FirstMessageCommand {
  public RetriesSkipCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    return changeKey(openStoredKeys(), new ChangeStoredKeys.Skip(id()));
  }
}
