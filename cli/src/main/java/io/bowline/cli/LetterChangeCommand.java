// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import io.bowline.Bowline;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport;
import io.bowline.replay.ReplayReport.Fate;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A command that replays or discards dead letters. */
abstract class LetterChangeCommand extends Subcommand {
  @Mixin private final Letters letters;

  @Option(names = "--dry-run", description = "Changes nothing, and shows what would be done.")
  private boolean dryRun;

  @Option(
      names = "--by",
      paramLabel = "NAME",
      description = "Your name for the log of changes; the user of this process by default.")
  private @Nullable String who;

  private final boolean discards;

  /**
   * A command with the common options.
   *
   * @param discards whether the selected letters are removed instead of replayed
   */
  LetterChangeCommand(Terminal terminal, boolean discards) {
    super(terminal);
    letters = new Letters(terminal, output);
    this.discards = discards;
  }

  /**
   * Runs the change, prints its report and returns the exit status.
   *
   * @param ids the ids that must be found
   */
  final int change(Set<String> ids, UnaryOperator<ReplayBuilder> settings) {
    Set<String> missing = new LinkedHashSet<>(ids);
    try (Stop stop = Stop.interrupting(Thread.currentThread(), letters.within());
        Bowline bowline = letters.connect()) {
      ReplayReport report = run(bowline, settings, missing);
      if (stop.isAsked()) {
        var unused = Thread.interrupted(); // it has had its effect, and would disturb the close
      }
      output.result(json(report), () -> print(report));
      report.warnings().forEach(warning -> output.remark("WARNING: " + warning));
      boolean intact = letters.isIntact(report);
      boolean done = letters.isDone(report.end(), report.complete(), report.trouble());
      String absent =
          report.complete()
              ? "No selected dead letter of this group has the id "
              : "The run ended before it found the id ";
      missing.forEach(id -> output.remark(absent + Output.harmless(id)));
      return Exit.of(done && intact && missing.isEmpty() && !leftSelected(report));
    }
  }

  private ReplayReport run(
      Bowline bowline, UnaryOperator<ReplayBuilder> settings, Set<String> missing) {
    try (ProgressLine line = letters.progress()) {
      ReplayBuilder change =
          letters.of(bowline, line).onResult(entry -> missing.remove(entry.id()));
      var unused =
          WrongUsage.checked(
              () -> settings.apply(Optional.ofNullable(who).map(change::by).orElse(change)));
      if (dryRun) {
        change.dryRun();
      }
      return discards ? change.discard(letters.within()) : change.run(letters.within());
    }
  }

  private boolean leftSelected(ReplayReport report) {
    return !Set.of(Fate.REPLAYED, Fate.NOT_SELECTED, Fate.OTHER_GROUP)
        .containsAll(report.counts().keySet());
  }

  private void print(ReplayReport report) {
    if (!report.entries().isEmpty()) {
      Table table = new Table("ID", "TOPIC", dryRun ? "WOULD BE" : "WAS");
      report
          .entries()
          .forEach(
              entry ->
                  table.row(
                      entry.id(), entry.topic().orElse("-"), Letters.name(report, entry.fate())));
      output.print(table);
    }
    if (report.entries().size() == ReplayReport.MAX_ENTRIES) {
      output.print("Only the first %d are named.".formatted(ReplayReport.MAX_ENTRIES));
    }
    String goal = Letters.name(report, Fate.REPLAYED);
    String done = goal.toLowerCase(Locale.ROOT);
    Map<String, Long> others = Letters.counts(report);
    others.remove(goal);
    output.print(
        "%d %s%s%s"
            .formatted(
                report.count(Fate.REPLAYED),
                dryRun ? "would be " : "",
                done,
                others.isEmpty() ? "" : "; not " + done + ": " + others));
  }

  private Map<String, @Nullable Object> json(ReplayReport report) {
    return Output.fields(
        "dryRun",
        report.dryRun(),
        "end",
        report.end().name(),
        "complete",
        report.complete(),
        "warnings",
        report.warnings().stream().map(output::failure).toList(),
        "counts",
        Letters.counts(report),
        "comesAgain",
        report.comesAgain(),
        "outOfOrder",
        report.outOfOrder(),
        "losses",
        Letters.losses(report.losses()),
        "trouble",
        output.failure(report.trouble()),
        "letters",
        report.entries().stream()
            .map(
                entry ->
                    Output.fields(
                        "id", entry.id(),
                        "topic", entry.topic().orElse(null),
                        "fate", Letters.name(report, entry.fate())))
            .toList());
  }
}
