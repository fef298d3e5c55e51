// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bowline dead-letters discard}. */
@Command(
    name = "discard",
    description = "Removes dead letters for good, without sending them. Try --dry-run first.",
    footer = {
      "",
      "Exit status 1 if an id was not found, or if it ended early. It can be run again.",
      "",
      "  bowline dead-letters discard kafka://localhost:9092 beans.dead bean-service"
          + " --cause 5f1c09a2be47"
    })
final class LetterDiscardCommand extends LetterChangeCommand {
  @Mixin private final LetterChoice choice = new LetterChoice();

  @Option(names = "--all", description = "Discards all dead letters of the group.")
  private boolean all;

  @Option(names = "--limit", paramLabel = "N", description = "Stops after N were discarded.")
  private int limit = Integer.MAX_VALUE;

  LetterDiscardCommand(Terminal terminal) {
    super(terminal, /* discards= */ true);
  }

  @Override
  public Integer call() {
    choice.requireEither(all);
    return change(choice.ids(), letters -> choice.in(all ? letters.all() : letters).limit(limit));
  }
}
