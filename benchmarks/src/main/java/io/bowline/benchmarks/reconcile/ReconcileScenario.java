// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.reconcile;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.Bowline;
import io.bowline.benchmarks.servers.BenchmarkDatabase;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.testkit.servers.LocalMariaDb;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;

/**
 * Times {@code bowline reconcile --json} on up to a million kept messages. Each run is a new
 * process with a heap of 128 MiB, and counts only if it prints the right result.
 */
public final class ReconcileScenario {
  private static final List<Integer> SIZES = List.of(250_000, 1_000_000);

  private final String broker = Servers.kafka().address();
  private final PrintStream out;

  private ReconcileScenario(PrintStream out) {
    this.out = out;
  }

  /** Measures on PostgreSQL and MariaDB, and prints a table. */
  public static void run(PrintStream out) throws IOException, InterruptedException, SQLException {
    ReconcileScenario scenario = new ReconcileScenario(out);
    try (Bowline bowline = Patience.connect(scenario.broker)) {
      bowline.admin().ensure(TopicSpec.of(FilledLedgers.TOPIC).lanes(1));
    }
    out.printf("%n### Comparing kept messages with an inbox, in a heap of 128 MiB%n%n");
    out.println(
        "| database | kept messages | s if all are applied | s if all but one are missing |");
    out.println("|---|--:|--:|--:|");
    try (BenchmarkDatabase postgres = BenchmarkDatabase.startDurablePostgres(2)) {
      scenario.measure("PostgreSQL", postgres);
    }
    try (BenchmarkDatabase mariaDb =
        new BenchmarkDatabase(LocalMariaDb.startNew("--innodb-buffer-pool-size=512M"), 2)) {
      scenario.measure("MariaDB", mariaDb);
    }
  }

  private void measure(String name, BenchmarkDatabase database)
      throws IOException, InterruptedException, SQLException {
    FilledLedgers ledgers = new FilledLedgers(database);
    for (int size : SIZES) {
      ledgers.growTo(size);
      out.printf(
          Locale.ROOT,
          "| %s | %,d | %.1f | %.1f |%n",
          name,
          size,
          timeCommand(database, FilledLedgers.HEALTHY_GROUP, 0, "\"applied\":" + size + ","),
          timeCommand(database, FilledLedgers.LOSING_GROUP, 1, "\"missing\":" + (size - 1) + ","));
    }
  }

  /** Returns the seconds from the start of the process to its end. */
  private double timeCommand(BenchmarkDatabase database, String group, int status, String count)
      throws IOException, InterruptedException {
    Path jar = Path.of(System.getProperty("bowline.root", "."), "cli/target/bowline.jar");
    List<String> arguments =
        List.of(
            "reconcile",
            broker,
            database.address(),
            FilledLedgers.TOPIC,
            group,
            "--outbox=" + FilledLedgers.OUTBOX,
            "--timeout=1m",
            "--json");
    long begun = System.nanoTime();
    Process command =
        new ProcessBuilder(
                JavaCommand.of(jar.toString(), "io.bowline.cli.Main", arguments)
                    .maxHeap("128m")
                    .toList())
            .redirectErrorStream(true)
            .start();
    String printed = new String(command.getInputStream().readAllBytes(), UTF_8);
    if (command.waitFor() != status || !printed.contains(count)) {
      throw new IllegalStateException(
          "Expected status %d and %s, but the command ended with %d: %.2000s"
              .formatted(status, count, command.exitValue(), printed));
    }
    return (System.nanoTime() - begun) / 1e9;
  }
}
