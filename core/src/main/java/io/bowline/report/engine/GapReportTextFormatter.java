// SPDX-License-Identifier: Apache-2.0
package io.bowline.report.engine;

import io.bowline.engine.Plural;
import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.message.LaneNumber.Range;
import io.bowline.report.GapReport;
import io.bowline.report.SourceReport;
import io.bowline.report.SourceReport.Counts;
import io.bowline.report.SourceReport.Missing;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** A report as a table for people. Pure. */
public final class GapReportTextFormatter {
  private static final List<String> HEADER_ROW =
      List.of(
          "source",
          "topic",
          "sent",
          "completed",
          "dead-lettered",
          "duplicate",
          "open",
          "unverified",
          "missing");

  /** The first two columns are names, the others numbers. */
  private static final int LEFT_ALIGNED_COLUMN_COUNT = 2;

  private GapReportTextFormatter() {}

  public static String of(GapReport report) {
    List<List<String>> table = new ArrayList<>();
    table.add(HEADER_ROW);
    report.sources().forEach(source -> table.add(toTableRow(source, report.scope().topic())));
    StringBuilder text =
        new StringBuilder("Group ")
            .append(report.scope().group())
            .append(", sent from ")
            .append(report.scope().from())
            .append(" to ")
            .append(report.scope().to())
            .append('\n');
    table.forEach(row -> text.append(formatRow(row, table)).append('\n'));
    for (SourceReport source : report.sources()) {
      source
          .missing()
          .forEach(missing -> text.append(describeMissing(source, missing)).append('\n'));
    }
    describeUnchecked(report)
        .forEach(line -> text.append("not checked: ").append(line).append('\n'));
    return text.toString();
  }

  /** What the report cannot account for, each with its reason. */
  public static List<String> describeUnchecked(GapReport report) {
    if (report.sources().stream().allMatch(source -> source.sent() == 0)) {
      return List.of(
          "all messages, since the sent log has none of this topic and time. If some were sent,"
              + " check that their producers write to this log");
    }
    List<String> lines = new ArrayList<>();
    long open = report.sources().stream().mapToLong(source -> source.counts().open()).sum();
    if (open > 0) {
      lines.add(
          Plural.of(open, "open message") + ", which the group has not finished or never received");
    }
    long early = report.sources().stream().mapToLong(source -> source.counts().unverified()).sum();
    if (early > 0) {
      lines.add(
          Plural.of(early, "unverified message")
              + ", sent before the group began to check numbers");
    }
    return lines;
  }

  private static List<String> toTableRow(SourceReport source, String topic) {
    Counts counts = source.counts();
    List<String> row = new ArrayList<>(List.of(source.source(), topic));
    for (long number :
        new long[] {
          source.sent(),
          counts.completed(),
          counts.deadLettered(),
          counts.duplicates(),
          counts.open(),
          counts.unverified(),
          counts.missing()
        }) {
      row.add(Long.toString(number));
    }
    return row;
  }

  private static String formatRow(List<String> row, List<List<String>> table) {
    StringBuilder line = new StringBuilder();
    for (int column = 0; column < row.size(); column++) {
      int at = column;
      int width = table.stream().mapToInt(any -> any.get(at).length()).max().orElse(1);
      String form = (column < LEFT_ALIGNED_COLUMN_COUNT ? "%-" : "%") + width + "s";
      line.append(column == 0 ? "" : "  ").append(String.format(Locale.ROOT, form, row.get(at)));
    }
    return line.toString();
  }

  private static String describeMissing(SourceReport source, Missing missing) {
    if (source.sent() == 0) {
      long messages = missing.numbers().stream().mapToLong(Range::to).sum();
      return "lost by %s in lane %d: %s messages"
          .formatted(
              source.source(),
              missing.lane(),
              messages == 0 ? "an unknown number of" : "up to " + messages);
    }
    String keys =
        missing.keys().stream().map(KeyNumbers::toString).collect(Collectors.joining(", "));
    return "missing of "
        + source.source()
        + " epoch "
        + Long.toHexString(missing.epoch())
        + " lane "
        + missing.lane()
        + ": "
        + missing.numbers().stream()
            .map(GapReportTextFormatter::formatRange)
            .collect(Collectors.joining(", "))
        + (keys.isEmpty() ? "" : " (keys " + keys + ")");
  }

  private static String formatRange(Range range) {
    return range.from() == range.to()
        ? Long.toString(range.from())
        : range.from() + ".." + range.to();
  }
}
