// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.bowline.benchmarks.measure.BenchmarkJvm;
import io.bowline.benchmarks.spring.ShopScenario;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Servers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs the published benchmarks, and writes their numbers into RESULTS.md, its chart and the
 * README.
 */
public final class BenchmarkResultsUpdater {
  private static final String RESULTS_PATH = "benchmarks/RESULTS.md";
  private static final Pattern README_SUMMARY =
      Pattern.compile("(?s)<!-- measured: summary -->\n(.*?)<!-- end -->");
  private static final List<String> OPTIONS_THAT_KEEP_ALL_ROWS =
      List.of("--seconds", "--rounds", "--warm-ups", "--seed");

  /** Each broker is started once, so that it is warm for later runs. */
  private static final Map<String, Supplier<BrokerServer>> BROKERS =
      Map.of("kafka", Servers::kafka, "rabbitmq", Servers::rabbitmq, "rocketmq", Servers::rocketmq);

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
    ProcessBuilder builder = BenchmarkJvm.of(program, arguments);
    BROKERS.forEach((name, broker) -> {
      if (arguments.contains(name)) {
        String variable = "BOWLINE_" + name.toUpperCase(Locale.ROOT) + "_ADDRESS";
        builder.environment().put(variable, broker.get().address());
      }
    });
    Process run = builder.start();
    String printed = new String(run.getInputStream().readAllBytes(), UTF_8);
    System.out.print(printed);
    return run.waitFor() == 0 ? printed : "";
  }

  /**
   * Repeats the named benchmark runs; the others keep their figures.
   *
   * @param arguments names of runs, none for all, and then options for each benchmark
   * @throws IllegalArgumentException if there is no such run, or an option would leave out rows
   * @throws IllegalStateException at the end, if a benchmark failed
   */
  public void measureAndUpdateResults(List<String> arguments)
      throws IOException, InterruptedException {
    List<String> names = arguments.stream().takeWhile(one -> !one.startsWith("--")).toList();
    List<String> options = arguments.subList(names.size(), arguments.size());
    requireOptionsKeepAllRows(options);
    List<String> failed = new ArrayList<>();
    for (PublishedBenchmark run :
        names.isEmpty()
            ? PublishedBenchmark.ALL
            : names.stream().map(BenchmarkResultsUpdater::findBenchmark).toList()) {
      List<String> command = Stream.concat(run.arguments().stream(), options.stream()).toList();
      String printed = runner.runAndCaptureOutput(command);
      if (printed.contains("### ")
          && !printed.contains(ShopScenario.NOT_WARM)
          && run.chartRows().stream()
              .allMatch(row -> ThroughputRatio.parseFromOutput(row, printed).isPresent())) {
        writeResults(run, command, printed);
      } else {
        failed.add(run.name());
      }
      writeSummaries();
    }
    if (!failed.isEmpty()) {
      throw new IllegalStateException(
          "These runs failed and keep their figures; see above why. To repeat them:"
              + " benchmarks/run headline "
              + String.join(" ", failed));
    }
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

  static PublishedBenchmark findBenchmark(String name) {
    return PublishedBenchmark.ALL.stream()
        .filter(run -> run.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "There is no run "
                    + name
                    + "; choose from "
                    + PublishedBenchmark.ALL.stream().map(PublishedBenchmark::name).toList()));
  }

  private void writeResults(PublishedBenchmark run, List<String> arguments, String printed)
      throws IOException {
    String results = Files.readString(repositoryRoot.resolve(RESULTS_PATH));
    String command =
        arguments.stream()
            .map(one -> one.matches("[\\w,.-]+") ? one : "'" + one + "'")
            .collect(joining(" ", "Bowline " + version + ": `benchmarks/run ", "`\n\n"));
    String tables =
        printed.substring(printed.indexOf("### ")).replaceAll("(?m)^\\[bowline\\].*\n", "");
    Matcher part = run.findResultsSection(results);
    Files.writeString(
        repositoryRoot.resolve(RESULTS_PATH),
        results.substring(0, part.start(1)) + command + tables + results.substring(part.end(1)));
  }

  /**
   * Writes the README's table and the chart from the stored results, without measuring anything.
   */
  private void writeSummaries() throws IOException {
    String results = Files.readString(repositoryRoot.resolve(RESULTS_PATH));
    List<ThroughputRatio> all = new ArrayList<>();
    for (PublishedBenchmark run : PublishedBenchmark.ALL) {
      String tables = run.findResultsSection(results).group(1);
      run.chartRows()
          .forEach(row -> ThroughputRatio.parseFromOutput(row, tables).ifPresent(all::add));
    }
    writeTable(repositoryRoot.resolve("README.md"), new ReadmePerformanceTable(results));
    Files.writeString(
        repositoryRoot.resolve("benchmarks/headline.svg"), ThroughputBarChart.renderSvg(all));
  }

  private static void writeTable(Path page, ReadmePerformanceTable table) throws IOException {
    String text = Files.readString(page);
    Matcher part = README_SUMMARY.matcher(text);
    if (!part.find()) {
      throw new IllegalStateException(page + " has no part that matches " + README_SUMMARY);
    }
    Files.writeString(
        page, text.substring(0, part.start(1)) + table.toMarkdown() + text.substring(part.end(1)));
  }
}
