// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import static io.bowline.benchmarks.headline.PublishedBenchmark.SEND_KAFKA;
import static io.bowline.benchmarks.headline.PublishedBenchmark.SPRING;
import static io.bowline.benchmarks.headline.PublishedBenchmark.SPRING_5MS;
import static io.bowline.benchmarks.headline.PublishedBenchmark.SPRING_MARIADB;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Builds the measured part of the README's section on speed from the text of RESULTS.md. */
record ReadmePerformanceTable(String resultsMarkdown) {
  private static final String HEADER =
      "| What Bowline does | Per second | Compared with | Ratio of the rates"
          + " | Processor time for each |";
  private static final String ALIGNMENT = "|---|--:|---|--:|--:|";
  private static final String STARTER = "Bowline's starter";

  /**
   * What a row compares Bowline with.
   *
   * @param line the first cells of its line in the results
   * @param product if not empty, the name in the results whose version follows the description
   */
  private record Rival(String line, String description, String product) {}

  /**
   * A row of the README.
   *
   * @param line the first cells of Bowline's line in the results
   * @param rivals of which the row shows the fastest
   */
  private record Row(String workload, PublishedBenchmark part, String line, List<Rival> rivals) {}

  private static final List<Rival> OTHER_OUTBOXES =
      List.of(
          new Rival("gruelbox", "the best other outbox, gruelbox", "transaction-outbox"),
          new Rival("Namastack", "the best other outbox, Namastack", "Namastack Outbox"));

  private static final List<Row> ROWS =
      List.of(
          new Row("Orders on PostgreSQL", SPRING, STARTER, OTHER_OUTBOXES),
          new Row("Orders on PostgreSQL, 5 ms away", SPRING_5MS, STARTER, OTHER_OUTBOXES),
          besideHandWritten("Orders on PostgreSQL", SPRING, ""),
          besideHandWritten("Orders on PostgreSQL, both with JPA", SPRING, ", JPA"),
          besideHandWritten("Orders on MariaDB", SPRING_MARIADB, ""),
          besideHandWritten("Orders on MariaDB, both with a tuned pool", SPRING_MARIADB, ", tuned"),
          new Row(
              "Messages of 100 bytes to Kafka",
              SEND_KAFKA,
              "100 | Bowline",
              List.of(new Rival("100 | bare, tuned", "Kafka's bare client", "Kafka"))));

  private static Row besideHandWritten(String workload, PublishedBenchmark part, String suffix) {
    Rival handWritten = new Rival("hand-written" + suffix, "hand-written code", "");
    return new Row(workload, part, STARTER + suffix, List.of(handWritten));
  }

  /** Whether these tables of a part have every line that the README needs from it. */
  static boolean hasAllLines(PublishedBenchmark part, String tables) {
    ParsedResultTable table = new ParsedResultTable(tables);
    return ROWS.stream()
        .filter(row -> row.part == part)
        .allMatch(row ->
            table.hasLine(row.line)
                && row.rivals.stream().map(Rival::line).allMatch(table::hasLine));
  }

  /** A part that was never measured has no rows. */
  String toMarkdown() {
    List<Row> rows = ROWS.stream().filter(row -> findTable(row).hasLine(row.line)).toList();
    List<String> builds = rows.stream().map(this::findBuild).distinct().toList();
    if (builds.size() == 1) {
      return rows.stream()
              .map(row -> formatRow(row) + "\n")
              .collect(Collectors.joining("", HEADER + "\n" + ALIGNMENT + "\n", "\n"))
          + "These figures are of Bowline "
          + builds.getFirst()
          + ".\n";
    }
    return rows.stream()
        .map(row -> formatRow(row) + " " + findBuild(row) + " |\n")
        .collect(
            Collectors.joining("", HEADER + " Bowline's version |\n" + ALIGNMENT + "---|\n", ""));
  }

  private String formatRow(Row row) {
    ParsedResultTable table = findTable(row);
    Rival rival =
        row.rivals.stream()
            .filter(one -> table.hasLine(one.line))
            .max(Comparator.comparingDouble(one -> table.rate(one.line)))
            .orElseThrow(
                () -> new IllegalStateException("RESULTS.md has no line for any of " + row.rivals));
    return String.format(
        Locale.ROOT,
        "| %s | %,.0f | %s | %.2f | %s µs against %s |",
        row.workload,
        table.rate(row.line),
        describe(rival),
        table.rate(row.line) / table.rate(rival.line),
        table.cpuMicros(row.line),
        table.cpuMicros(rival.line));
  }

  private String describe(Rival rival) {
    return rival.product.isEmpty()
        ? rival.description
        : rival.description
            + " "
            + findFirst(Pattern.quote(rival.product) + " (\\d+\\.\\d+\\.\\d+)", resultsMarkdown);
  }

  /** Returns the versions with which a row was measured, such as {@code 2.0.0 on Java 17}. */
  private String findBuild(Row row) {
    return findFirst("^Bowline (\\S+ on Java \\d+):", findSection(row));
  }

  private ParsedResultTable findTable(Row row) {
    return new ParsedResultTable(findSection(row));
  }

  private String findSection(Row row) {
    return row.part.findResultsSection(resultsMarkdown).group(1);
  }

  private static String findFirst(String pattern, String text) {
    Matcher found = Pattern.compile(pattern).matcher(text);
    if (!found.find()) {
      throw new IllegalStateException(
          "RESULTS.md names no version by '" + pattern + "', which the README needs: add it");
    }
    return found.group(1);
  }
}
