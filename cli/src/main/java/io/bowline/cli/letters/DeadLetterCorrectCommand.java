// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.letters;

import io.bowline.cli.repair.ChangeDeadLetters;
import io.bowline.cli.terminal.MessageBodyInput;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import java.nio.file.Path;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * {@code bowline dead-letters correct} replays one dead letter with another body, to the group that
 * failed.
 */
@Command(
    name = "correct",
    description = "Replays one dead letter with another body, to the group that failed.",
    footer = {
      "",
      "Its id, key and headers stay. Exit status 1 if it was not replayed.",
      "",
      "  bowline dead-letters correct kafka://localhost:9092 beans.dead bean-service 019a…"
          + " body.json"
    })
public final class DeadLetterCorrectCommand extends DeadLetterResendCommand {
  private final MessageBodyInput input;

  @Parameters(index = "3", paramLabel = "ID", description = "Its message id.")
  private String id = "";

  @Parameters(
      index = "4",
      paramLabel = "FILE",
      description = "The new body, byte for byte; - for standard input.")
  private String bodyFile = "";

  public DeadLetterCorrectCommand(Terminal terminal) {
    super(terminal);
    input = new MessageBodyInput(terminal);
  }

  @Override
  public Integer call() {
    byte[] body = input.readReplacement(bodyFile.equals("-") ? null : Path.of(bodyFile));
    if (body.length == 0) { // a failed step of a script would erase the only copy of the body
      throw new WrongUsage("The body in %s is empty: give at least 1 byte".formatted(bodyFile));
    }
    return runReplay(
        new ChangeDeadLetters.Correct(body), Set.of(id), letters -> letters.ids(Set.of(id)));
  }
}
