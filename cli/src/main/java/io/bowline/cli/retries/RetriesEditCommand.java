// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.retries;

import io.bowline.cli.repair.ChangeStoredKeys;
import io.bowline.cli.terminal.MessageBodyInput;
import io.bowline.cli.terminal.Terminal;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code bowline retries edit} replaces the body of the first message of a parked key, and retries
 * the key.
 */
@Command(
    name = "edit",
    description = "Replaces the body of the first message of a parked key, and retries the key.",
    footer = {
      "",
      "The body is taken byte for byte, with a final newline, up to 16 MiB. Id and headers stay,"
          + " and no",
      "other group sees it. Exit status 1 if the key is not parked, or its first message has"
          + " another id.",
      RetriesChangeCommand.JSON_HELP,
      "",
      "  bowline retries edit jdbc:postgresql://db/beans beans.deduct bean-service \\",
      "      --key=user-7 --id=019a… --file corrected.json"
    })
public final class RetriesEditCommand extends RetriesChangeCommand.FirstMessageCommand {
  @Option(
      names = "--file",
      paramLabel = "FILE",
      description = "The new body; read from standard input if omitted.")
  private @Nullable Path bodyFile;

  private final MessageBodyInput input;

  public RetriesEditCommand(Terminal terminal) {
    super(terminal);
    input = new MessageBodyInput(terminal);
  }

  @Override
  public Integer call() {
    return changeKey(
        openStoredKeys(), new ChangeStoredKeys.Edit(id(), input.readReplacement(bodyFile)));
  }
}
