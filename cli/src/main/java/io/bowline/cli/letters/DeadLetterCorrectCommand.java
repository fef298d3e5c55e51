// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.letters;

import io.bowline.cli.access.LetterStoreOptions;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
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
  private static final int MAX_BODY_MIB = 16;

  private final Terminal terminal;

  @Mixin private final LetterStoreOptions store = new LetterStoreOptions();

  @Parameters(index = "3", paramLabel = "ID", description = "Its message id.")
  private String id = "";

  @Parameters(
      index = "4",
      paramLabel = "FILE",
      description = "The new body, byte for byte; - for standard input.")
  private String bodyFile = "";

  public DeadLetterCorrectCommand(Terminal terminal) {
    super(terminal);
    this.terminal = terminal;
  }

  /**
   * Replays the dead letter with its new body. A person has looked at this letter, so the limit of
   * replays does not apply.
   */
  @Override
  public Integer call() {
    byte[] body = readNewBody();
    return runReplay(
        Set.of(id),
        letters ->
            deadLetterOptions
                .withStore(letters, store)
                .ids(Set.of(id))
                .body(body)
                .maxReplays(Integer.MAX_VALUE));
  }

  /**
   * Reads the new body from a file or standard input. An empty body is refused, since a failed step
   * of a pipe would otherwise erase the only copy of the body.
   */
  private byte[] readNewBody() {
    try (InputStream in =
        bodyFile.equals("-") ? terminal.in() : Files.newInputStream(Path.of(bodyFile))) {
      byte[] body = in.readNBytes((MAX_BODY_MIB << 20) + 1);
      if (body.length == 0 || body.length > MAX_BODY_MIB << 20) {
        throw new WrongUsage(
            "The body in %s is %s: give 1 byte to %d MiB"
                .formatted(bodyFile, body.length == 0 ? "empty" : "too large", MAX_BODY_MIB));
      }
      return body;
    } catch (IOException unreadable) {
      throw new WrongUsage("The body cannot be read from %s: %s".formatted(bodyFile, unreadable));
    }
  }
}
