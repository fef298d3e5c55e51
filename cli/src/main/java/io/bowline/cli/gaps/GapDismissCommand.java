// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.gaps;

import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code bowline gap dismiss} closes gaps whose messages were sent again, or whose loss is
 * accepted.
 */
@Command(
    name = "dismiss",
    description = "Closes gaps whose messages were sent again, or whose loss is accepted.",
    footer = {
      "",
      "Running members follow within about 10 s. Exit status 1 if a gap is not open.",
      GapCommand.JSON_HELP,
      "",
      "  bowline gap dismiss jdbc:postgresql://db/beans beans.deduct bean-service \\",
      "      --id 5e0c19aa --reason 'sent again'"
    })
public final class GapDismissCommand extends GapCommand {
  @Option(
      names = "--reason",
      required = true,
      paramLabel = "TEXT",
      description = "Why, for the log.")
  private String reason = "";

  public GapDismissCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    if (reason.isBlank()) {
      throw new WrongUsage("--reason must not be empty");
    }
    return applyToSelectedGaps(this::dismissGap);
  }

  private Outcome dismissGap(GapStore gaps, Gap gap) {
    boolean done =
        changeOptions.isDryRun() || gaps.dismiss(gap, changeOptions.operatorName(), reason);
    return new Outcome(
        done,
        gap
            + (done
                ? " " + changeOptions.verbIsOrWouldBe() + " dismissed"
                : " has changed meanwhile"));
  }
}
