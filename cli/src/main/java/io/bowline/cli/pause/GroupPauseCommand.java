// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.pause;

import io.bowline.cli.command.ChangeOptions;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.repair.PauseGroup;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code bowline pause} or {@code bowline resume}, which show a {@link PauseGroup}. */
public abstract class GroupPauseCommand extends Subcommand.StoreCommand {
  private static final String JSON_HELP = "JSON: group, topics[], dryRun, unconfirmedTopics[].";

  @Parameters(index = "1", paramLabel = "GROUP", description = "The group, with all its topics.")
  private String group = "";

  @Mixin private final ChangeOptions changeOptions = new ChangeOptions();

  GroupPauseCommand(Terminal terminal) {
    super(terminal);
  }

  abstract PauseGroup.Request buildRequest(String ofGroup, String operatorName);

  @Override
  public Integer call() {
    PauseGroup.Request request =
        WrongUsage.wrapIllegalArgument(() -> buildRequest(group, changeOptions.operatorName()));
    PauseGroup change = new PauseGroup(store.connector().openPlacementStore());
    PauseGroup.Plan plan = change.plan(request);
    PauseGroup.Outcome outcome =
        changeOptions.isDryRun()
            ? new PauseGroup.Outcome(plan.describe(), List.of(), List.of(), true)
            : change.apply(plan);
    output.printResult(
        CommandOutput.fields(
            "group", group,
            "topics", plan.found().topics(),
            "dryRun", changeOptions.isDryRun(),
            "unconfirmedTopics", outcome.unconfirmedTopics()),
        () -> output.print(outcome.summary()));
    outcome.warnings().forEach(output::printToStderr);
    return outcome.isInEffect() ? ExitStatus.OK : ExitStatus.INCONCLUSIVE;
  }

  /** {@code bowline pause}. */
  @Command(
      name = "pause",
      description = "Stops all instances of a group from handling messages, also after a restart.",
      footer = {
        "",
        "STORE is the group's retry store, or else the gap store that it names, or else the"
            + " database",
        "of its inbox or version guard. It may be SQL, MongoDB or Redis.",
        "Exit status 1 if the store does not know the group, or has a pause for it already.",
        "Exit status 4 if the pause is stored, but no consumer has confirmed it.",
        JSON_HELP,
        "",
        "  bowline pause jdbc:postgresql://db/beans beans-service --reason 'release 41 is wrong'"
      })
  public static final class PauseCommand extends GroupPauseCommand {
    @Option(
        names = "--reason",
        required = true,
        paramLabel = "TEXT",
        description = "Why, for health and for other operators.")
    private String reason = "";

    @Option(
        names = "--wait",
        paramLabel = "SPAN",
        description = "The longest wait for instances to confirm the pause, 15s by default.")
    private Duration maxWait = PauseGroup.DEFAULT_WAIT;

    public PauseCommand(Terminal terminal) {
      super(terminal);
    }

    @Override
    PauseGroup.Request buildRequest(String ofGroup, String operatorName) {
      return new PauseGroup.Pause(ofGroup, operatorName, reason, maxWait);
    }
  }

  /** {@code bowline resume}. */
  @Command(
      name = "resume",
      description = "Ends the pause of a group. An instance that was paused by itself stays so.",
      footer = {
        "",
        "With --dry-run it shows who has paused the group, when and why.",
        "Exit status 1 if the store has no pause for the group.",
        JSON_HELP,
        "",
        "  bowline resume jdbc:postgresql://db/beans beans-service"
      })
  public static final class ResumeCommand extends GroupPauseCommand {
    public ResumeCommand(Terminal terminal) {
      super(terminal);
    }

    @Override
    PauseGroup.Request buildRequest(String ofGroup, String operatorName) {
      return new PauseGroup.Resume(ofGroup, operatorName);
    }
  }
}
