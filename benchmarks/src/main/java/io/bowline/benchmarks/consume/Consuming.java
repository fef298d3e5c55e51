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
  private static final Duration PATIENCE = Patience.limit().multipliedBy(2);
  private static final String HEAD =
      """
      | body | who | handled/s | ratio (least to most) | CPU us | garbage B |
      |--:|---|--:|--:|--:|--:|
      """;

  /** Measures on a broker. */
  public void run(String broker) throws Exception {
    try (ReadFixture fixture = fixture(broker)) {
      out.printf("%n## Consuming: %s%n", fixture.title());
      for (Discipline discipline : fixture.disciplines()) {
        List<Entry<Reader.Opener>> chosen = options.chosen(discipline.name(), discipline.entries());
        if (!chosen.isEmpty()) {
          play(fixture, discipline, chosen);
        }
      }
    }
  }

  private static ReadFixture fixture(String broker) throws Exception {
    return switch (broker) {
      case "kafka" -> new KafkaReadFixture();
      case "rabbitmq" -> new RabbitReadFixture();
      case "rocketmq" -> new RocketReadFixture();
      default -> throw new IllegalArgumentException("Nothing to be read from " + broker);
    };
  }

  private void play(ReadFixture fixture, Discipline discipline, List<Entry<Reader.Opener>> entries)
      throws Exception {
    StringBuilder lines = new StringBuilder();
    for (int size : options.sizes()) {
      System.err.printf("%s, %,d bytes%n", discipline.name(), size);
      Map<String, List<Turn>> turns =
          Rounds.of(
              options,
              entries,
              one -> one.name(),
              (entry, round) ->
                  turn(fixture, discipline, entry, size).report(options, round, entry.name()));
      entries.forEach(entry -> lines.append(line(size, entry, turns)));
    }
    out.printf("%n### %s%n%n%s%s", discipline.name(), HEAD, lines);
    out.flush();
  }

  private Turn turn(
      ReadFixture fixture, Discipline discipline, Entry<Reader.Opener> entry, int size)
      throws Exception {
    Fill fill = Fill.of(discipline, size, options.time());
    Task.Source source = fixture.source(discipline, entry, fill);
    Task task = new Task(source, fill.messages(), discipline.work());
    System.gc();
    Reader reader = entry.subject().open(task);
    try {
      return task.measure(PATIENCE);
    } finally {
      reader.close();
    }
  }

  private static String line(int size, Entry<Reader.Opener> entry, Map<String, List<Turn>> turns) {
    List<Turn> own = Objects.requireNonNull(turns.get(entry.name()));
    List<Turn> yardstick = turns.getOrDefault(entry.yardstick(), own);
    return "| %,d | %s | %,.0f | %s | %.2f | %,.0f |%n"
        .formatted(
            size,
            entry.name(),
            Medians.of(own, Turn::perSecond),
            Medians.ratio(own, yardstick),
            Medians.of(own, Turn::cpu),
            Medians.of(own, Turn::bytes));
  }
}
