// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.benchmarks.consume.ReadFixture.Discipline;
import io.bowline.benchmarks.measure.Entry;
import io.bowline.benchmarks.measure.Medians;
import io.bowline.benchmarks.measure.Options;
import io.bowline.benchmarks.measure.Rounds;
import io.bowline.benchmarks.measure.Turn;
import io.bowline.testkit.Patience;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Measures consumers, and prints their tables as Markdown. */
public record Consuming(Options options, PrintStream out) {
  private static final Duration READ_TIMEOUT = Patience.limit().multipliedBy(2);
  private static final String TABLE_HEADER =
      """
      | body | who | handled/s | ratio (least to most) | CPU us | garbage B |
      |--:|---|--:|--:|--:|--:|
      """;

  /** Measures the selected consumers on one broker, and prints their tables. */
  public void run(String broker) throws Exception {
    try (ReadFixture fixture = openFixture(broker)) {
      out.printf("%n## Consuming: %s%n", fixture.title());
      for (Discipline discipline : fixture.disciplines()) {
        List<Entry<Reader.Opener>> chosen =
            options.selectContestants(discipline.name(), discipline.entries());
        if (!chosen.isEmpty()) {
          measureAndPrintTable(fixture, discipline, chosen);
        }
      }
    }
  }

  private static ReadFixture openFixture(String broker) throws Exception {
    return switch (broker) {
      case "kafka" -> new KafkaReadFixture();
      case "rabbitmq" -> new RabbitReadFixture();
      case "rocketmq" -> new RocketReadFixture();
      default -> throw new IllegalArgumentException("Nothing to be read from " + broker);
    };
  }

  private void measureAndPrintTable(
      ReadFixture fixture, Discipline discipline, List<Entry<Reader.Opener>> entries)
      throws Exception {
    StringBuilder lines = new StringBuilder();
    for (int size : options.bodySizes()) {
      System.err.printf("%s, %,d bytes%n", discipline.name(), size);
      Map<String, List<Turn>> turns =
          Rounds.measureAll(
              options,
              entries,
              one -> one.name(),
              (entry, round) ->
                  measureTurn(fixture, discipline, entry, size)
                      .printProgress(options, round, entry.name()));
      entries.forEach(entry -> lines.append(formatTableRow(size, entry, turns)));
    }
    out.printf("%n### %s%n%n%s%s", discipline.name(), TABLE_HEADER, lines);
    out.flush();
  }

  private Turn measureTurn(
      ReadFixture fixture, Discipline discipline, Entry<Reader.Opener> entry, int bodyBytes)
      throws Exception {
    Fill fill = Fill.of(discipline, bodyBytes, options.turnDuration());
    Task.Source source = fixture.prepareMessages(discipline, entry, fill);
    Task task = new Task(source, fill.messageCount(), discipline.handlerDuration());
    System.gc();
    Reader reader = entry.subject().open(task);
    try {
      return task.measure(READ_TIMEOUT);
    } finally {
      reader.close();
    }
  }

  private static String formatTableRow(
      int bodyBytes, Entry<Reader.Opener> entry, Map<String, List<Turn>> turns) {
    List<Turn> own = Objects.requireNonNull(turns.get(entry.name()));
    List<Turn> yardstick = turns.getOrDefault(entry.baselineName(), own);
    return "| %,d | %s | %,.0f | %s | %.2f | %,.0f |%n"
        .formatted(
            bodyBytes,
            entry.name(),
            Medians.of(own, Turn::messagesPerSecond),
            Medians.formatRateRatios(own, yardstick),
            Medians.of(own, Turn::cpuMicrosPerMessage),
            Medians.of(own, Turn::allocatedBytesPerMessage));
  }
}
