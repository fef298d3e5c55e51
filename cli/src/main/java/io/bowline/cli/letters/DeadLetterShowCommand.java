// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.letters;

import io.bowline.cli.command.Subcommand;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.CredentialsOption;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.MessageView;
import io.bowline.cli.terminal.Terminal;
import io.bowline.message.Received;
import io.bowline.replay.DeadLetterSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code bowline dead-letters show} shows one dead letter with its headers and body. */
@Command(
    name = "show",
    description = "Shows one dead letter with its headers and body. Acknowledges nothing.",
    footer = {
      "",
      "Exit status 1 if there is none with this id, or if dead letters were lost.",
      "",
      "  bowline dead-letters show kafka://localhost:9092 beans.dead bean-service 019a…"
    })
public final class DeadLetterShowCommand extends Subcommand {
  @Mixin private final DeadLetterCommandOptions deadLetterOptions;

  @Parameters(index = "3", paramLabel = "ID", description = "Its message id.")
  private String id = "";

  @Option(
      names = "--bytes",
      paramLabel = "N",
      defaultValue = MessageView.DEFAULT_SHOWN_BODY_BYTES,
      description = "Shows up to N bytes of the body, ${DEFAULT-VALUE} by default.")
  private int maxBodyBytes;

  @Mixin private final CredentialsOption credentials = new CredentialsOption();

  public DeadLetterShowCommand(Terminal terminal) {
    super(terminal);
    deadLetterOptions = new DeadLetterCommandOptions(terminal, output);
  }

  @Override
  public Integer call() {
    List<Received> found = new ArrayList<>();
    DeadLetterSummary read =
        deadLetterOptions.read(
            all -> all.ids(Set.of(id)).limit(1), deadLetterOptions.newProgressLine(), found::add);
    boolean fine = deadLetterOptions.checkCompleteWithoutLoss(read);
    if (found.isEmpty()) {
      output.printToStderr(
          "No dead letter of %s in %s%s has the id %s"
              .formatted(
                  deadLetterOptions.group(),
                  deadLetterOptions.deadLetterTopic(),
                  read.complete() ? "" : " that was read",
                  CommandOutput.escapeControls(id)));
      return ExitStatus.PROBLEMS_FOUND;
    }
    MessageView view = new MessageView(found.getFirst(), maxBodyBytes, credentials);
    if (output.isJson()) {
      output.printMessageJson(view, true);
    } else {
      output.printVerbatim(view.formatMultiline());
    }
    return ExitStatus.of(fine);
  }
}
