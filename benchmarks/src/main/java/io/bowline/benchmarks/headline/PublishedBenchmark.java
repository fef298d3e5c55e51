// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A part of {@code benchmarks/run headline}, which has a section of its own in the results. */
enum PublishedBenchmark {
  SPRING(Run.POSTGRESQL, "An order", "(?!.*(recommended|Modulith|plain))"),
  SPRING_5MS(Run.POSTGRESQL, "PostgreSQL 5 ms", ""),
  SPRING_MARIADB(Run.MARIADB, "MariaDB", "(?!.*again)"),
  SEND_KAFKA(Run.KAFKA, "pipelined", ": (bare, tuned|hand-written|Bowline)$");

  /** A run of a benchmark. Parts that have the same one share their warm-up. */
  enum Run {
    POSTGRESQL("spring none --seconds 4 --rounds 5 --warm-ups 5"),
    MARIADB("spring none --seconds 4 --rounds 5 --warm-ups 5"),
    KAFKA("send kafka --sizes 100 --seconds 1 --rounds 11 --warm-ups 20");

    private final String commandLine;

    Run(String commandLine) {
      this.commandLine = commandLine;
    }

    /** Returns the command line that measures these parts, and no other contestants. */
    List<String> argumentsFor(List<PublishedBenchmark> parts) {
      String selection =
          parts.stream()
              .map(part -> "^" + part.titlePrefix + part.patternAfterTitlePrefix)
              .collect(Collectors.joining("|"));
      return Stream.concat(Stream.of(commandLine.split(" ")), Stream.of("--only", selection))
          .toList();
    }
  }

  private final Run run;
  private final String titlePrefix;
  private final String patternAfterTitlePrefix;

  PublishedBenchmark(Run run, String titlePrefix, String patternAfterTitlePrefix) {
    this.run = run;
    this.titlePrefix = titlePrefix;
    this.patternAfterTitlePrefix = patternAfterTitlePrefix;
  }

  static PublishedBenchmark find(String name) {
    return Stream.of(values())
        .filter(part -> part.partName().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "There is no part "
                    + name
                    + "; choose from "
                    + Stream.of(values()).map(PublishedBenchmark::partName).toList()));
  }

  /** Selects this part on the command line, and marks its section in the results. */
  String partName() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  Run run() {
    return run;
  }

  /**
   * Returns this part's heading and tables from a run's output or from the results; an empty text
   * if they are not there.
   */
  String findTables(String text) {
    return Stream.of(text.split("(?m)^(?=### )", -1))
        .filter(one -> one.startsWith("### " + titlePrefix))
        .findFirst()
        .map(one -> one.replaceAll("(?m)^\\[bowline\\].*\n", "").strip() + "\n")
        .orElse("");
  }

  /** Finds this part's section in the text of RESULTS.md. Group 1 of the match is its content. */
  Matcher findResultsSection(String results) {
    Matcher section =
        Pattern.compile("(?s)<!-- measured: " + partName() + " -->\n(.*?)<!-- end -->")
            .matcher(results);
    if (!section.find()) {
      throw new IllegalStateException("The results have no section for " + partName());
    }
    return section;
  }
}
