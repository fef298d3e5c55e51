// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.letters;

import io.bowline.Bowline;
import io.bowline.cli.command.ChangeOptions;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.terminal.CommandStopSignal;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.ProgressLine;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.replay.ReplayBuilder;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Mixin;

/**
 * A command that replays or discards dead letters.
 *
 * @param <R> its report
 */
abstract class DeadLetterChangeCommand<R> extends Subcommand {
  @Mixin final DeadLetterCommandOptions deadLetterOptions;
  @Mixin private final ChangeOptions changeOptions = new ChangeOptions();

  DeadLetterChangeCommand(Terminal terminal) {
    super(terminal);
    deadLetterOptions = new DeadLetterCommandOptions(terminal, output);
  }

  /** Replays or discards the selected dead letters, and passes the id of each to a listener. */
  abstract R applyChange(ReplayBuilder selected, Consumer<String> onLetterId);

  abstract boolean isComplete(R report);

  /** Prints a report, and returns whether all that was asked for was done. */
  abstract boolean printAndCheckReport(R report);

  /**
   * Runs the change, prints its report and returns the exit status.
   *
   * @param requiredIds the ids that must be found
   */
  final int runChange(Set<String> requiredIds, UnaryOperator<ReplayBuilder> settings) {
    Set<String> missing = new LinkedHashSet<>(requiredIds);
    try (CommandStopSignal stop =
            CommandStopSignal.interruptOnCtrlC(
                Thread.currentThread(), deadLetterOptions.timeLimit());
        Bowline bowline = deadLetterOptions.connect()) {
      R report = applyWithProgress(bowline, settings, missing::remove);
      if (stop.isRequested()) {
        // Clears the interrupt, which would disturb the close.
        var _ = Thread.interrupted();
      }
      boolean done = printAndCheckReport(report);
      String absent =
          isComplete(report)
              ? "No selected dead letter of this group has the id "
              : "The run ended before it found the id ";
      missing.forEach(id -> output.printToStderr(absent + id));
      return ExitStatus.of(done && missing.isEmpty());
    }
  }

  private R applyWithProgress(
      Bowline bowline, UnaryOperator<ReplayBuilder> settings, Consumer<String> onLetterId) {
    try (ProgressLine line = deadLetterOptions.newProgressLine()) {
      ReplayBuilder all = deadLetterOptions.newReplayBuilder(bowline, line);
      ReplayBuilder selected =
          WrongUsage.wrapIllegalArgument(
              () -> settings.apply(all.by(changeOptions.operatorName())));
      return applyChange(changeOptions.isDryRun() ? selected.dryRun() : selected, onLetterId);
    }
  }
}
