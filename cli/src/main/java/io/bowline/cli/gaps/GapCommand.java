// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.gaps;

import io.bowline.cli.command.ChangeOptions;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.repair.ReportedGaps;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.engine.Plural;
import io.bowline.gap.Gap;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A command of {@code bowline gap}: acts on some reported losses of a group. */
abstract class GapCommand extends Subcommand.StoreCommand {
  /** The line about the JSON output in the help of each {@code gap} command. */
  static final String JSON_HELP = "JSON: topic, group, dryRun, gaps[] with id, done and detail.";

  @Parameters(index = "1", paramLabel = "TOPIC", description = "The topic.")
  String topic = "";

  @Parameters(index = "2", paramLabel = "GROUP", description = "The group that reads it.")
  String group = "";

  @ArgGroup(multiplicity = "1")
  private Selection selection = new Selection();

  @Mixin final ChangeOptions changeOptions = new ChangeOptions();

  /** The options that select gaps or messages, of which exactly one must be given. */
  private static final class Selection {
    @Option(names = "--all", required = true, description = "All that are reported.")
    private boolean all;

    @Option(
        names = "--id",
        required = true,
        paramLabel = "ID",
        description = "The one that is reported with this id; may be repeated.")
    private List<String> ids = new ArrayList<>();
  }

  /** The result of resending or dismissing one gap. */
  record Outcome(boolean done, String detail, List<String> keysWithNewerMessages) {
    Outcome(boolean done, String detail) {
      this(done, detail, List.of());
    }
  }

  GapCommand(Terminal terminal) {
    super(terminal);
  }

  /** The ids that were given; empty for all. */
  List<String> selectedIds() {
    return selection.all ? List.of() : selection.ids;
  }

  /** Applies an action to each chosen gap, and returns the exit status. */
  int applyToSelectedGaps(Function<Gap, Outcome> action) {
    List<Map<String, @Nullable Object>> results = new ArrayList<>();
    boolean fine = true;
    for (Gap gap :
        store.queryGapStore(gaps -> ReportedGaps.chosen(gaps, topic, group, selectedIds()))) {
      Outcome outcome = action.apply(gap);
      String id = ReportedGaps.id(gap);
      fine &= outcome.done;
      Map<String, @Nullable Object> result =
          CommandOutput.fields("id", id, "done", outcome.done, "detail", outcome.detail);
      if (!outcome.keysWithNewerMessages.isEmpty()) {
        result.put("keysWithNewerMessages", outcome.keysWithNewerMessages);
      }
      results.add(result);
      if (!output.isJson()) {
        output.print("Gap %s: %s".formatted(id, outcome.detail));
      }
    }
    output.printResult(
        CommandOutput.fields(
            "topic", topic, "group", group, "dryRun", changeOptions.isDryRun(), "gaps", results),
        () -> output.print(Plural.of(results.size(), "gap")));
    return ExitStatus.of(fine);
  }
}
