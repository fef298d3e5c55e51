// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code bowline dead-letters show}. */
@Command(
    name = "show",
    description = "Shows one dead letter with its headers and body. Acknowledges nothing.",
    footer = {
      "",
      "Exit status 1 if there is none with this id, or if dead letters were lost.",
      "",
      "  bowline dead-letters show kafka://localhost:9092 beans.dead bean-service 019a…"
    })
final class LetterShowCommand extends Subcommand {
  @Mixin private final Letters letters;

  @Parameters(index = "3", paramLabel = "ID", description = "Its message id.")
  private String id = "";

  @Option(
      names = "--bytes",
      paramLabel = "N",
      defaultValue = MessageView.BYTES,
      description = "Shows up to N bytes of the body, ${DEFAULT-VALUE} by default.")
  private int bytes;

  LetterShowCommand(Terminal terminal) {
    super(terminal);
    letters = new Letters(terminal, output);
  }

  @Override
  public Integer call() {
    Letters.Found found = letters.find(1, letter -> letter.id().equals(id));
    boolean intact = letters.isIntact(found.report());
    if (found.letters().isEmpty()) {
      letters.isDone(found.report());
      output.remark(
          "No dead letter of %s in %s has the id %s"
              .formatted(letters.group(), letters.topic(), id));
      return Exit.FINDINGS;
    }
    MessageView view = new MessageView(found.letters().get(0), bytes);
    if (output.isJson()) {
      output.message(view, true);
    } else {
      output.verbatim(view.page());
    }
    return Exit.of(intact);
  }
}
