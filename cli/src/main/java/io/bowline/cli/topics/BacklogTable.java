// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.topics;

import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.SkippedCheck;
import io.bowline.cli.terminal.TextTable;
import io.bowline.cli.text.Spans;
import io.bowline.transport.Backlog;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Shows backlogs repeatedly, with their changes. */
final class BacklogTable {
  private final CommandOutput output;
  private final boolean showLanes;
  private Map<String, Long> previousCountsByGroup = Map.of();
  private final Set<String> printedRemarks = new HashSet<>();
  private int drawnLines;

  BacklogTable(CommandOutput output, boolean showLanes) {
    this.output = output;
    this.showLanes = showLanes;
  }

  /**
   * Shows the current backlogs.
   *
   * @param sinceLastOutput the time since the last output; zero for the first
   * @param isWatching whether this is one of several outputs
   */
  void show(
      List<Backlog> backlogs,
      List<SkippedCheck> unchecked,
      Duration sinceLastOutput,
      boolean isWatching) {
    if (output.isJson()) {
      printJson(backlogs, unchecked, sinceLastOutput, isWatching);
    } else {
      drawTable(backlogs, sinceLastOutput);
      printNewRemarks(backlogs, unchecked);
    }
    previousCountsByGroup = new LinkedHashMap<>();
    backlogs.forEach(backlog -> previousCountsByGroup.put(backlog.group(), backlog.messages()));
  }

  /** Prints each remark once. */
  private void printNewRemarks(List<Backlog> backlogs, List<SkippedCheck> unchecked) {
    List<SkippedCheck> news =
        unchecked.stream().filter(one -> printedRemarks.add(one.what())).toList();
    output.printUnchecked(news);
    boolean any = !news.isEmpty();
    for (Backlog one : backlogs) {
      if (!one.heldBack().isEmpty() && printedRemarks.add(one.group())) {
        output.printToStderr("HELD BACK from group " + one.group() + ": " + one.heldBack());
        any = true;
      }
    }
    if (any) {
      onOtherOutput();
    }
  }

  /**
   * Records that other text was printed below the table, so that the next table is printed anew
   * instead of redrawn in place.
   */
  void onOtherOutput() {
    drawnLines = 0;
  }

  private @Nullable Double changePerSecond(Backlog backlog, Duration sinceLastOutput) {
    Long earlier = previousCountsByGroup.get(backlog.group());
    return earlier == null || sinceLastOutput.isZero()
        ? null
        : Math.round(10 * (backlog.messages() - earlier) / Spans.seconds(sinceLastOutput)) / 10.0;
  }

  private void drawTable(List<Backlog> backlogs, Duration sinceLastOutput) {
    TextTable table = new TextTable("GROUP", "MESSAGES", "CHANGE", "QUALITY", "OLDEST");
    for (Backlog one : backlogs) {
      table.addRow(
          one.group(),
          one.messages(),
          formatChange(one, sinceLastOutput),
          one.quality(),
          formatAge(one));
      if (showLanes) {
        one.lanes().forEach((lane, left) -> table.addRow("  lane " + lane, left, "", "", ""));
      }
    }
    if (drawnLines == 0) {
      output.print(table);
    } else {
      output.printAlreadyEscaped(
          output.isInteractiveText()
              ? "\u001b[" + drawnLines + "A\u001b[J" + table
              : table.formatWithoutHeading());
    }
    drawnLines = table.lineCount();
  }

  private String formatChange(Backlog backlog, Duration sinceLastOutput) {
    Double rate = changePerSecond(backlog, sinceLastOutput);
    return rate == null ? "-" : String.format(Locale.ROOT, "%+.1f/s", rate);
  }

  private static String formatAge(Backlog backlog) {
    return backlog.age().map(Spans::shown).orElse("-");
  }

  private void printJson(
      List<Backlog> backlogs,
      List<SkippedCheck> unchecked,
      Duration sinceLastOutput,
      boolean isWatching) {
    Map<String, @Nullable Object> all =
        CommandOutput.fields(
            "at",
            Instant.now().toString(),
            "topic",
            backlogs.getFirst().topic(),
            "groups",
            backlogs.stream().map(backlog -> toJson(backlog, sinceLastOutput)).toList(),
            "unchecked",
            output.uncheckedToJson(unchecked));
    if (isWatching) {
      output.printJsonLine(all);
    } else {
      output.printJsonDocument(all);
    }
  }

  private Map<String, @Nullable Object> toJson(Backlog backlog, Duration sinceLastOutput) {
    return CommandOutput.fields(
        "group",
        backlog.group(),
        "messages",
        backlog.messages(),
        "quality",
        backlog.quality().name(),
        "ageSeconds",
        backlog.age().map(Spans::seconds).orElse(null),
        "changePerSecond",
        changePerSecond(backlog, sinceLastOutput),
        "heldBack",
        backlog.heldBack().isEmpty() ? null : backlog.heldBack(),
        "lanes",
        backlog.lanes());
  }
}
