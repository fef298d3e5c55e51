// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.measure.Entry;
import io.bowline.benchmarks.measure.Options;
import io.bowline.benchmarks.send.SendFixture.Discipline;
import java.io.PrintStream;
import java.util.List;

/** Measures producers, and prints their tables as Markdown. */
public record Sending(Options options, PrintStream out) {
  /** Measures on a broker; with {@code none} only the cost of Bowline's own code. */
  public void run(String broker) throws Exception {
    try (SendFixture fixture = openFixture(broker)) {
      out.printf("%n## Sending: %s%n", fixture.title());
      for (Discipline discipline : fixture.disciplines()) {
        measureAndPrintTable(fixture, withSelectedContestants(discipline));
      }
    }
  }

  private static SendFixture openFixture(String broker) throws Exception {
    return switch (broker) {
      case "kafka" -> new KafkaSendFixture();
      case "rabbitmq" -> new RabbitSendFixture();
      case "rocketmq" -> new RocketSendFixture();
      case "none" -> new NoBrokerFixture();
      default -> throw new IllegalArgumentException("No fixture for " + broker);
    };
  }

  private Discipline withSelectedContestants(Discipline discipline) {
    List<Entry<Contestant.Opener>> entries =
        options.selectContestants(discipline.name(), discipline.entries());
    return new Discipline(discipline.name(), discipline.awaitsEachConfirm(), entries);
  }

  private void measureAndPrintTable(SendFixture fixture, Discipline discipline) throws Exception {
    if (discipline.entries().isEmpty()) {
      return;
    }
    Table table = new Table(discipline);
    StringBuilder lines = new StringBuilder();
    for (int size : options.bodySizes()) {
      System.err.printf("%s, %,d bytes%n", discipline.name(), size);
      lines.append(
          table.formatRows(size, new Match(fixture, discipline, options).measureAllRounds(size)));
    }
    out.printf("%n### %s%n%n%s%s", discipline.name(), table.header(), lines);
    out.flush();
  }
}
