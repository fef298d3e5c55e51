// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.topics;

import io.bowline.cli.terminal.Output;
import io.bowline.cli.terminal.Table;
import io.bowline.cli.terminal.Unchecked;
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
  private final Output output;
  private final boolean showLanes;
  private Map<String, Long> previousCountsByGroup = Map.of();
  private final Set<String> printedRemarks = new HashSet<>();
  private int drawnLines;

  BacklogTable(Output output, boolean showLanes) {
    this.output = output;
    this.showLanes = showLanes;
  }

  /**
   * Shows the current backlogs.
   *
   * @param since the time since the last output; zero for the first
   * @param again whether this is one of several outputs
   */
  void show(List<Backlog> now, List<Unchecked> unchecked, Duration since, boolean again) {
    if (output.isJson()) {
      printJson(now, unchecked, since, again);
    } else {
      drawTable(now, since);
      printNewRemarks(now, unchecked);
    }
    previousCountsByGroup = new LinkedHashMap<>();
    now.forEach(backlog -> previousCountsByGroup.put(backlog.group(), backlog.messages()));
  }

  /** Prints each remark once. */
  private void printNewRemarks(List<Backlog> now, List<Unchecked> unchecked) {
    List<Unchecked> news =
        unchecked.stream().filter(one -> printedRemarks.add(one.what())).toList();
    output.printUnchecked(news);
    boolean any = !news.isEmpty();
    for (Backlog one : now) {
      if (!one.heldBack().isEmpty() && printedRemarks.add(one.group())) {
        output.printRemark("HELD BACK from group " + one.group() + ": " + one.heldBack());
        any = true;
      }
    }
    if (any) {
      onOtherOutput();
    }
  }

  /** Notes that other text was written below, so that the next output follows it. */
  void onOtherOutput() {
    drawnLines = 0;
  }

  private @Nullable Double changePerSecond(Backlog backlog, Duration since) {
    Long earlier = previousCountsByGroup.get(backlog.group());
    return earlier == null || since.isZero()
        ? null
        : Math.round(10 * (backlog.messages() - earlier) / Spans.seconds(since)) / 10.0;
  }

  private void drawTable(List<Backlog> now, Duration since) {
    Table table = new Table("GROUP", "MESSAGES", "CHANGE", "QUALITY", "OLDEST");
    for (Backlog one : now) {
      table.addRow(
          one.group(), one.messages(), formatChange(one, since), one.quality(), formatAge(one));
      if (showLanes) {
        one.lanes().forEach((lane, left) -> table.addRow("  lane " + lane, left, "", "", ""));
      }
    }
    if (drawnLines == 0) {
      output.print(table);
    } else {
      output.printEscaped(
          output.isLive()
              ? "\u001b[" + drawnLines + "A\u001b[J" + table
              : table.formatWithoutHeading());
    }
    drawnLines = table.lineCount();
  }

  private String formatChange(Backlog backlog, Duration since) {
    Double rate = changePerSecond(backlog, since);
    return rate == null ? "-" : String.format(Locale.ROOT, "%+.1f/s", rate);
  }

  private static String formatAge(Backlog backlog) {
    return backlog.age().map(Spans::shown).orElse("-");
  }

  private void printJson(
      List<Backlog> now, List<Unchecked> unchecked, Duration since, boolean again) {
    Map<String, @Nullable Object> all =
        Output.fields(
            "at",
            Instant.now().toString(),
            "topic",
            now.get(0).topic(),
            "groups",
            now.stream().map(backlog -> toJson(backlog, since)).toList(),
            "unchecked",
            output.uncheckedToJson(unchecked));
    if (again) {
      output.printJsonLine(all);
    } else {
      output.printJsonDocument(all);
    }
  }

  private Map<String, @Nullable Object> toJson(Backlog backlog, Duration since) {
    return Output.fields(
        "group",
        backlog.group(),
        "messages",
        backlog.messages(),
        "quality",
        backlog.quality().name(),
        "ageSeconds",
        backlog.age().map(Spans::seconds).orElse(null),
        "changePerSecond",
        changePerSecond(backlog, since),
        "heldBack",
        backlog.heldBack().isEmpty() ? null : backlog.heldBack(),
        "lanes",
        backlog.lanes());
  }
}
