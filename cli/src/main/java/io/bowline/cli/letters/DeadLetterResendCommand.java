// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.letters;

import io.bowline.cli.access.OutboxStoreOptions;
import io.bowline.cli.repair.ChangeDeadLetters.Action;
import io.bowline.cli.repair.ChangeDeadLetters.Outcome;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.TextTable;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport;
import io.bowline.replay.ReplayReport.Fate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A command that sends dead letters back to their topics. */
abstract class DeadLetterResendCommand extends DeadLetterChangeCommand {
  @Option(
      names = "--only-group",
      description = "Other groups skip the replay, unless they use plain clients. The default.")
  private boolean onlyGroup;

  @Option(
      names = "--all-groups",
      description = "Every group of the topic handles the replay, and may repeat its effects.")
  private boolean allGroups;

  @Option(
      names = "--to-topic",
      paramLabel = "TOPIC",
      description = "The topic for older letters that name only that of an earlier failure.")
  private @Nullable String fallbackTopic;

  @Mixin private final OutboxStoreOptions outboxStores = new OutboxStoreOptions();

  DeadLetterResendCommand(Terminal terminal) {
    super(terminal);
  }

  /** Replays a selection to the receivers that the options name, and returns the exit status. */
  final int runReplay(
      Action action, Set<String> requiredIds, UnaryOperator<ReplayBuilder> selection) {
    if (onlyGroup && allGroups) {
      throw new WrongUsage("Give either --only-group or --all-groups");
    }
    return runChange(
        action,
        requiredIds,
        letters -> {
          Optional.ofNullable(fallbackTopic).ifPresent(letters::toTopic);
          return selection.apply(allGroups ? letters.toAllGroups() : letters);
        });
  }

  @Override
  final List<DataSource> senderDatabases() {
    return deadLetterOptions.openDatabases(outboxStores);
  }

  @Override
  final boolean printOutcome(Outcome outcome) {
    ReplayReport report = outcome.report();
    output.printResult(toJson(outcome), () -> printReport(report));
    Stream.concat(report.warnings().stream(), outcome.orderWarnings().stream())
        .forEach(warning -> output.printToStderr("WARNING: " + warning));
    return Set.of(Fate.REPLAYED, Fate.NOT_SELECTED, Fate.OTHER_GROUP)
        .containsAll(report.counts().keySet());
  }

  private void printReport(ReplayReport report) {
    if (!report.entries().isEmpty()) {
      TextTable table = new TextTable("ID", "TOPIC", report.dryRun() ? "WOULD BE" : "WAS");
      report
          .entries()
          .forEach(
              entry -> table.addRow(entry.id(), entry.topic().orElse("-"), entry.fate().name()));
      output.print(table);
    }
    if (report.entries().size() == ReplayReport.MAX_ENTRIES) {
      output.print("Only the first %d are named.".formatted(ReplayReport.MAX_ENTRIES));
    }
    Map<String, Long> others = DeadLetterCommandOptions.countsByFate(report);
    others.remove(Fate.REPLAYED.name());
    output.print(
        "%d %sreplayed%s"
            .formatted(
                report.count(Fate.REPLAYED),
                report.dryRun() ? "would be " : "",
                others.isEmpty() ? "" : "; not replayed: " + others));
  }

  private Map<String, @Nullable Object> toJson(Outcome outcome) {
    ReplayReport report = outcome.report();
    List<Map<String, @Nullable Object>> letters =
        report.entries().stream()
            .map(entry ->
                CommandOutput.fields(
                    "id", entry.id(),
                    "topic", entry.topic().orElse(null),
                    "fate", entry.fate().name()))
            .toList();
    Map<String, @Nullable Object> json = toJson(report);
    json.putAll(
        CommandOutput.fields(
            "warnings", report.warnings().stream().map(output::hideSecrets).toList(),
            "counts", DeadLetterCommandOptions.countsByFate(report),
            "outOfOrder", report.outOfOrder(),
            "keysWithNewerMessages", outcome.keysWithNewerMessages(),
            "letters", letters));
    return json;
  }
}
