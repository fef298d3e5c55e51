// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.send.SendBenchmarkFixture.Comparison;
import java.io.PrintStream;
import java.util.List;

/** Measures producers, and prints their tables as Markdown. */
public record ProducerBenchmarkRunner(BenchmarkOptions options, PrintStream out) {
  /** Measures on a broker; with {@code none} only the cost of Bowline's own code. */
  public void run(String broker) throws Exception {
    try (SendBenchmarkFixture fixture = openFixture(broker)) {
      out.printf("%n## Sending: %s%n", fixture.title());
      for (Comparison discipline : fixture.comparisons()) {
        measureAndPrintTable(fixture, withSelectedContestants(discipline));
      }
    }
  }

  private static SendBenchmarkFixture openFixture(String broker) throws Exception {
    return switch (broker) {
      case "kafka" -> new KafkaSendFixture();
      case "rabbitmq" -> new RabbitSendFixture();
      case "rocketmq" -> new RocketSendFixture();
      case "none" -> new NoBrokerFixture();
      default -> throw new IllegalArgumentException("No fixture for " + broker);
    };
  }

  private Comparison withSelectedContestants(Comparison comparison) {
    List<NamedContestant<ProducerUnderTest.Opener>> entries =
        options.selectContestants(comparison.name(), comparison.contestants());
    return new Comparison(comparison.name(), comparison.awaitsEachConfirm(), entries);
  }

  private void measureAndPrintTable(SendBenchmarkFixture fixture, Comparison comparison)
      throws Exception {
    if (comparison.contestants().isEmpty()) {
      return;
    }
    ProducerResultTable table = new ProducerResultTable(comparison);
    StringBuilder lines = new StringBuilder();
    for (int size : options.bodySizes()) {
      System.err.printf("%s, %,d bytes%n", comparison.name(), size);
      lines.append(
          table.formatRows(
              size,
              new ProducerComparisonRunner(fixture, comparison, options).measureAllRounds(size)));
    }
    out.printf("%n### %s%n%n%s%s", comparison.name(), table.header(), lines);
    out.flush();
  }
}
