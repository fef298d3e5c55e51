// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.gaps;

import io.bowline.cli.command.ReasonOption;
import io.bowline.cli.repair.CloseGap;
import io.bowline.cli.repair.GapAccess;
import io.bowline.cli.terminal.Terminal;
import io.bowline.producer.Outcome;
import io.bowline.repair.engine.RepairRefused;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * {@code bowline gap dismiss} closes gaps whose messages were sent again, or whose loss is
 * accepted.
 */
@Command(
    name = "dismiss",
    description = "Closes gaps whose messages were sent again, or whose loss is accepted.",
    footer = {
      "",
      "The ids are those of bowline gaps. Running members follow within about 10 s.",
      "Exit status 1 if a gap is not open.",
      GapCommand.JSON_HELP,
      "",
      "  bowline gap dismiss jdbc:postgresql://db/beans beans.deduct bean-service \\",
      "      --id 5e0c19aa --reason 'sent again'"
    })
public final class GapDismissCommand extends GapCommand {
  @Mixin private final ReasonOption reasonOption = new ReasonOption();

  public GapDismissCommand(Terminal terminal) {
    super(terminal);
  }

  @Override
  public Integer call() {
    String reason = reasonOption.require();
    CloseGap change = new CloseGap(new GapAccess(null, store.connector(), List.of()));
    return applyToSelectedGaps(gap -> dismissGap(change, change.plan(gap, reason)));
  }

  private Outcome dismissGap(CloseGap change, CloseGap.Plan plan) {
    try {
      if (!changeOptions.isDryRun()) {
        change.apply(plan, changeOptions.operatorName());
      }
      return new Outcome(true, plan.gap() + " " + changeOptions.verbIsOrWouldBe() + " dismissed");
    } catch (RepairRefused _) {
      return new Outcome(false, plan.gap() + " has changed meanwhile");
    }
  }
}
