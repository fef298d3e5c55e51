// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toList;

import io.bowline.benchmarks.headline.PublishedBenchmark.Run;
import io.bowline.benchmarks.measure.BenchmarkJvm;
import io.bowline.benchmarks.spring.ShopScenario;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Runs the published benchmarks, and writes their numbers into RESULTS.md and the README. */
public final class BenchmarkResultsUpdater {
  private static final String RESULTS_PATH = "benchmarks/RESULTS.md";
  private static final Pattern README_SUMMARY =
      Pattern.compile("(?s)<!-- measured: summary -->\n(.*?)<!-- end -->");
  private static final List<String> OPTIONS_THAT_KEEP_ALL_ROWS =
      List.of("--seconds", "--rounds", "--warm-ups");

  private final Path repositoryRoot;
  private final String version;
  private final Runner runner;

  /** Runs a benchmark, and returns what it printed; nothing if it failed. */
  interface Runner {
    String runAndCaptureOutput(List<String> arguments) throws IOException, InterruptedException;
  }

  BenchmarkResultsUpdater(Path repositoryRoot, String version, Runner runner) {
    this.version = version;
    this.repositoryRoot = repositoryRoot;
    this.runner = runner;
  }

  /** Creates an updater that runs each benchmark in a new JVM with this main class. */
  public static BenchmarkResultsUpdater of(Class<?> program) throws IOException {
    Path root = Path.of(System.getProperty("bowline.root", "."));
    return new BenchmarkResultsUpdater(
        root, readVersion(root.resolve("pom.xml")), arguments -> runInNewJvm(program, arguments));
  }

  private static String readVersion(Path pom) throws IOException {
    return Pattern.compile("<version>(.*)</version>")
        .matcher(Files.readString(pom))
        .results()
        .findFirst()
        .orElseThrow()
        .group(1);
  }

  /**
   * Runs a benchmark in a new JVM and returns its output. Code that was compiled for an earlier
   * benchmark then cannot slow it down.
   */
  private static String runInNewJvm(Class<?> program, List<String> arguments)
      throws IOException, InterruptedException {
    Process run = BenchmarkJvm.of(program, arguments).start();
    String printed = new String(run.getInputStream().readAllBytes(), UTF_8);
    System.out.print(printed);
    return run.waitFor() == 0 ? printed : "";
  }

  /**
   * Measures the named parts; the others keep their figures.
   *
   * @param arguments names of parts, none for all, and then options for each benchmark
   * @throws IllegalArgumentException if there is no such part, or an option would leave out rows
   * @throws IllegalStateException at the end, if a benchmark failed
   */
  public void measureAndUpdateResults(List<String> arguments)
      throws IOException, InterruptedException {
    List<String> names = arguments.stream().takeWhile(one -> !one.startsWith("--")).toList();
    List<String> options = arguments.subList(names.size(), arguments.size());
    requireOptionsKeepAllRows(options);
    List<String> failed = new ArrayList<>();
    for (Map.Entry<Run, List<PublishedBenchmark>> run : findPartsByRun(names).entrySet()) {
      List<String> command = new ArrayList<>(run.getKey().argumentsFor(run.getValue()));
      command.addAll(options);
      String printed = runner.runAndCaptureOutput(command);
      for (PublishedBenchmark part : run.getValue()) {
        String tables = part.findTables(printed);
        if (ReadmePerformanceTable.hasAllLines(part, tables)
            && !tables.contains(ShopScenario.NOT_WARM)) {
          writeResults(part, command, tables);
        } else {
          failed.add(part.partName());
        }
      }
      writeReadme();
    }
    if (!failed.isEmpty()) {
      throw new IllegalStateException(
          "These parts failed and keep their figures; see above why. To repeat them:"
              + " benchmarks/run headline "
              + String.join(" ", failed));
    }
  }

  private static Map<Run, List<PublishedBenchmark>> findPartsByRun(List<String> names) {
    Stream<PublishedBenchmark> parts =
        names.isEmpty()
            ? Stream.of(PublishedBenchmark.values())
            : names.stream().distinct().map(PublishedBenchmark::find);
    return parts.collect(groupingBy(PublishedBenchmark::run, LinkedHashMap::new, toList()));
  }

  private static void requireOptionsKeepAllRows(List<String> options) {
    for (int i = 0; i < options.size(); i += 2) {
      if (!OPTIONS_THAT_KEEP_ALL_ROWS.contains(options.get(i))) {
        throw new IllegalArgumentException(
            "headline replaces whole tables, so it does not take "
                + options.get(i)
                + ". Its options are "
                + OPTIONS_THAT_KEEP_ALL_ROWS
                + "; for others, run the benchmark without headline");
      }
    }
  }

  private void writeResults(PublishedBenchmark part, List<String> arguments, String tables)
      throws IOException {
    String results = Files.readString(repositoryRoot.resolve(RESULTS_PATH));
    String command =
        arguments.stream()
            .map(one -> one.matches("[\\w,.-]+") ? one : "'" + one + "'")
            .collect(joining(" "));
    String label =
        "Bowline %s on Java %s: `benchmarks/run %s`"
            .formatted(version, Runtime.version().feature(), command);
    Matcher section = part.findResultsSection(results);
    Files.writeString(
        repositoryRoot.resolve(RESULTS_PATH),
        results.substring(0, section.start(1))
            + label
            + "\n\n"
            + tables
            + results.substring(section.end(1)));
  }

  /** Writes the README's table from the stored results, without measuring anything. */
  private void writeReadme() throws IOException {
    String results = Files.readString(repositoryRoot.resolve(RESULTS_PATH));
    Path page = repositoryRoot.resolve("README.md");
    String text = Files.readString(page);
    Matcher summary = README_SUMMARY.matcher(text);
    if (!summary.find()) {
      throw new IllegalStateException(page + " has no part that matches " + README_SUMMARY);
    }
    Files.writeString(
        page,
        text.substring(0, summary.start(1))
            + new ReadmePerformanceTable(results).toMarkdown()
            + text.substring(summary.end(1)));
  }
}
