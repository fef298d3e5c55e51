// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.letters;

import io.bowline.Bowline;
import io.bowline.cli.access.LetterStoreOptions;
import io.bowline.cli.command.ChangeOptions;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.repair.ChangeDeadLetters;
import io.bowline.cli.repair.ChangeDeadLetters.Action;
import io.bowline.cli.repair.ChangeDeadLetters.Outcome;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.CommandStopSignal;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.ProgressLine;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.jdbc.JdbcDeadLetterRecords;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;

/** A command that replays, corrects or discards dead letters. */
abstract class DeadLetterChangeCommand extends Subcommand {
  @Mixin final DeadLetterCommandOptions deadLetterOptions;
  @Mixin private final LetterStoreOptions store = new LetterStoreOptions();
  @Mixin private final ChangeOptions changeOptions = new ChangeOptions();

  DeadLetterChangeCommand(Terminal terminal) {
    super(terminal);
    deadLetterOptions = new DeadLetterCommandOptions(terminal, output);
  }

  /** Prints an outcome, and returns whether all that was selected was changed. */
  abstract boolean printOutcome(Outcome outcome);

  /** Further databases in which sent copies are looked for. */
  List<DataSource> senderDatabases() {
    return List.of();
  }

  /**
   * Runs the change, prints its report and returns the exit status.
   *
   * @param requiredIds the ids that must be found
   */
  final int runChange(
      Action action, Set<String> requiredIds, UnaryOperator<ReplayBuilder> settings) {
    Set<String> missing = new LinkedHashSet<>(requiredIds);
    try (CommandStopSignal stop =
            CommandStopSignal.interruptOnCtrlC(
                Thread.currentThread(), deadLetterOptions.timeLimit());
        Bowline bowline = deadLetterOptions.connect()) {
      Outcome outcome = runWithProgress(bowline, action, settings, missing);
      if (stop.isRequested()) {
        // Clears the interrupt, which would disturb the close.
        var _ = Thread.interrupted();
      }
      ReplayReport report = outcome.report();
      boolean done = printOutcome(outcome);
      done &= deadLetterOptions.checkNoLossOrReordering(report);
      done &= deadLetterOptions.checkDoneOrWarn(report.end(), report.complete(), report.trouble());
      String absent =
          report.complete()
              ? "No selected dead letter of this group has the id "
              : "The run ended before it found the id ";
      missing.forEach(id -> output.printToStderr(absent + id));
      return ExitStatus.of(done && missing.isEmpty());
    }
  }

  private Outcome runWithProgress(
      Bowline bowline, Action action, UnaryOperator<ReplayBuilder> settings, Set<String> missing) {
    try (ProgressLine line = deadLetterOptions.newProgressLine()) {
      ReplayBuilder all = deadLetterOptions.newReplayBuilder(bowline, line);
      ReplayBuilder selected =
          WrongUsage.wrapIllegalArgument(
              () -> settings.apply(all.by(changeOptions.operatorName())));
      List<DataSource> databases = new ArrayList<>(senderDatabases());
      deadLetterOptions
          .openDatabase(store)
          .ifPresent(database -> {
            selected.recordedIn(JdbcDeadLetterRecords.in(database));
            databases.add(database);
          });
      return new ChangeDeadLetters(action, databases, deadLetterOptions.timeLimit())
          .run(
              changeOptions.isDryRun() ? selected.dryRun() : selected,
              entry -> missing.remove(entry.id()));
    }
  }

  /** The fields of the JSON that all changes have. */
  final Map<String, @Nullable Object> toJson(ReplayReport report) {
    return CommandOutput.fields(
        "dryRun", report.dryRun(),
        "end", report.end().name(),
        "complete", report.complete(),
        "unchecked",
            deadLetterOptions.uncheckedToJson(report.end(), report.complete(), report.trouble()),
        "comesAgain", report.comesAgain(),
        "losses", DeadLetterCommandOptions.lossesToJson(report.losses()),
        "trouble", output.hideSecrets(report.trouble()));
  }
}
