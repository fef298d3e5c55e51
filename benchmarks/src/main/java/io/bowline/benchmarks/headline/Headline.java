// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toList;

import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Servers;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Measures the headline figures, and writes them into the results, their chart and the README. */
public final class Headline {
  /** Unless the command line says otherwise. */
  private static final String ROUNDS = "--rounds 5";

  /** Each is started once, so that it is warm for later runs. */
  private static final Map<String, Supplier<BrokerServer>> BROKERS =
      Map.of("kafka", Servers::kafka, "rabbitmq", Servers::rabbitmq, "rocketmq", Servers::rocketmq);

  private final Path root;
  private final Runner runner;

  /** Runs a benchmark, and returns what it printed. */
  interface Runner {
    String printed(List<String> arguments) throws IOException, InterruptedException;
  }

  Headline(Path root, Runner runner) {
    this.root = root;
    this.runner = runner;
  }

  /** A headline whose benchmarks are runs of this program. */
  public static Headline of(Class<?> program) {
    return new Headline(
        Path.of(System.getProperty("bowline.root", ".")), arguments -> fork(program, arguments));
  }

  /** Each run has its own JVM, so that what an earlier one had compiled does not slow it down. */
  private static String fork(Class<?> program, List<String> arguments)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(List.of("-Duser.language=en", "-Duser.country=US"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), program.getName()));
    command.addAll(arguments);
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
    BROKERS.forEach(
        (name, broker) -> {
          if (arguments.contains(name)) {
            String variable = "BOWLINE_" + name.toUpperCase(Locale.ROOT) + "_ADDRESS";
            builder.environment().put(variable, broker.get().address());
          }
        });
    Process run = builder.start();
    String printed = new String(run.getInputStream().readAllBytes(), UTF_8);
    run.waitFor();
    System.out.print(printed);
    return printed;
  }

  /**
   * Measures rows; the others keep their figures.
   *
   * @param arguments names of rows, none for all, and then options for each benchmark
   * @throws IllegalArgumentException if there is no such row
   * @throws IllegalStateException at the end, if a benchmark failed
   */
  public void renew(List<String> arguments) throws IOException, InterruptedException {
    List<String> names = arguments.stream().takeWhile(one -> !one.startsWith("--")).toList();
    List<String> options = arguments.subList(names.size(), arguments.size());
    List<Row> rows = names.isEmpty() ? Row.ALL : names.stream().map(Headline::row).toList();
    List<String> failed = new ArrayList<>();
    for (List<Row> together :
        rows.stream()
            .collect(groupingBy(row -> row.source().run(), LinkedHashMap::new, toList()))
            .values()) {
      String printed = runner.printed(arguments(together, options));
      List<Figure> measured = new ArrayList<>();
      for (Row row : together) {
        Figure.measured(row, printed).ifPresentOrElse(measured::add, () -> failed.add(row.name()));
      }
      write(measured);
    }
    if (!failed.isEmpty()) {
      throw new IllegalStateException(
          "These rows were not measured and keep their figures; see above why. To repeat them:"
              + " benchmarks/run headline "
              + String.join(" ", failed));
    }
  }

  private static Row row(String name) {
    return Row.ALL.stream()
        .filter(row -> row.name().equals(name))
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "There is no row "
                        + name
                        + "; choose from "
                        + Row.ALL.stream().map(Row::name).toList()));
  }

  private static List<String> arguments(List<Row> rows, List<String> options) {
    String run = rows.get(0).source().run();
    // The smallest first, since its many messages warm the broker up.
    String sizes =
        rows.stream().map(Row::size).distinct().sorted().map(String::valueOf).collect(joining(","));
    String only = rows.stream().map(row -> row.source().only()).collect(joining("|"));
    return Stream.of(
            List.of((ROUNDS + " " + run).split(" ")),
            rows.get(0).size() == 0 ? List.<String>of() : List.of("--sizes", sizes),
            List.of("--only", only),
            options)
        .flatMap(List::stream)
        .toList();
  }

  private void write(List<Figure> measured) throws IOException {
    Path results = root.resolve("benchmarks/RESULTS.md");
    String before = Files.readString(results);
    List<Figure> all = new ArrayList<>();
    for (Row row : Row.ALL) {
      Optional<Figure> fresh = measured.stream().filter(one -> one.row().equals(row)).findFirst();
      fresh.or(() -> Figure.recorded(row, before)).ifPresent(all::add);
    }
    writeTable(results, all);
    writeTable(
        root.resolve("README.md"), all.stream().filter(one -> one.row().inReadme()).toList());
    Files.writeString(root.resolve("benchmarks/headline.svg"), Chart.of(all));
  }

  private static void writeTable(Path page, List<Figure> figures) throws IOException {
    String text = Files.readString(page);
    int start = text.indexOf(Figure.HEAD);
    if (start < 0) {
      throw new IllegalStateException(page + " has no table that begins with\n" + Figure.HEAD);
    }
    String lines = figures.stream().map(Figure::line).collect(joining());
    String rest = text.substring(start).replaceFirst("(\\|.*\n)+", "");
    Files.writeString(page, text.substring(0, start) + Figure.HEAD + lines + rest);
  }
}
