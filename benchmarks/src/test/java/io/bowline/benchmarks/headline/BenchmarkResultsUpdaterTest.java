// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.bowline.benchmarks.measure.BenchmarkOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The command that renews the headline figures. */
final class BenchmarkResultsUpdaterTest {
  private static final Path REPOSITORY = Path.of(System.getProperty("bowline.root", ".."));
  private static final String RESULTS = "benchmarks/RESULTS.md";
  private static final List<String> FILES = List.of("README.md", RESULTS);
  private static final String BUILD = "9.8.7 on Java " + Runtime.version().feature();
  private static final String AT_2_MS =
      """
      ### An order through a Spring Boot service, PostgreSQL 2 ms away

      | hand-written | 1,000 | 1.00 (1.00 to 1.00) | 110 | 1 | 1 |
      | Bowline's starter | 1,200 | 1.20 (1.19 to 1.21) | 1,220 | 1 | 1 |
      | gruelbox | 600 | 0.60 (0.59 to 0.61) | 130 | 1 | 1 |
      | Namastack | 500 | 0.50 (0.49 to 0.51) | 140 | 1 | 1 |
      | hand-written, JPA | 900 | 1.00 (1.00 to 1.00) | 150 | 1 | 1 |
      | Bowline's starter, JPA | 990 | 1.10 (1.09 to 1.11) | 160 | 1 | 1 |

      #### The first minute

      | Bowline's starter | 7 | 0.07 (0.06 to 0.08) | 7 | 7 | 7 |
      """;
  private static final String AT_5_MS =
      """
      ### PostgreSQL 5 ms away: an order through a Spring Boot service

      | Bowline's starter | 450 | 1.50 (1.49 to 1.51) | 210 | 1 | 1 |
      | gruelbox | 100 | 0.33 (0.32 to 0.34) | 220 | 1 | 1 |
      | Namastack | 150 | 0.50 (0.49 to 0.51) | 230 | 1 | 1 |
      """;
  private static final String OTHER_TABLES =
      """
      ### MariaDB 2 ms away: an order through a Spring Boot service

      | hand-written | 400 | 1.00 (1.00 to 1.00) | 310 | 1 | 1 |
      | Bowline's starter | 520 | 1.30 (1.29 to 1.31) | 320 | 1 | 1 |
      | Bowline's starter, tuned | 640 | 1.60 (1.59 to 1.61) | 330 | 1 | 1 |
      | hand-written, tuned | 800 | 2.00 (1.99 to 2.01) | 340 | 1 | 1 |

      ### pipelined

      | 100 | bare, tuned | 1,000,000 | 1.00 (1.00 to 1.00) | 0.50 | +0.00 | 1 | +0 |
      | 100 | Bowline | 400,000 | 0.40 (0.39 to 0.41) | 2.50 | +2.00 | 1 | +0 |
      """;
  private static final String PRINTED =
      "[bowline] Kafka\n\n" + AT_2_MS + "\n" + AT_5_MS + "\n[bowline] MariaDB\n" + OTHER_TABLES;

  @TempDir Path copy;
  private final List<BenchmarkOptions> runs = new ArrayList<>();

  @BeforeEach
  void copyPages() throws IOException {
    Files.createDirectory(copy.resolve("benchmarks"));
    for (String file : FILES) {
      Files.copy(REPOSITORY.resolve(file), copy.resolve(file));
    }
  }

  private void publish(String version, String printed, String... arguments) throws Exception {
    BenchmarkResultsUpdater.Runner runner =
        command -> {
          runs.add(BenchmarkOptions.parse(command.toArray(String[]::new)));
          return printed;
        };
    new BenchmarkResultsUpdater(copy, version, runner).measureAndUpdateResults(List.of(arguments));
  }

  /** The generated part of the README. */
  private List<String> readSpeedLines() throws IOException {
    return Files.readAllLines(copy.resolve("README.md")).stream()
        .dropWhile(line -> !line.equals("<!-- measured: summary -->"))
        .skip(1)
        .takeWhile(line -> !line.equals("<!-- end -->"))
        .toList();
  }

  private String readSection(PublishedBenchmark part) throws IOException {
    return part.findResultsSection(Files.readString(copy.resolve(RESULTS))).group(1);
  }

  @Test
  void theReadmeComparesWithTheFastestRivalAndNamesACommonVersionOnce() throws Exception {
    publish("9.8.7", PRINTED);

    assertLinesMatch(
        """
        | What Bowline does | Per second | Compared with | Ratio of the rates | Processor time for each |
        |---|--:|---|--:|--:|
        . Orders on PostgreSQL . 1,200 . the best other outbox, gruelbox [\\d.]+ . 2.00 . 1,220 µs against 130 .
        . Orders on PostgreSQL, 5 ms away . 450 . the best other outbox, Namastack [\\d.]+ . 3.00 . 210 µs against 230 .
        | Orders on PostgreSQL | 1,200 | hand-written code | 1.20 | 1,220 µs against 110 |
        | Orders on PostgreSQL, both with JPA | 990 | hand-written code | 1.10 | 160 µs against 150 |
        | Orders on MariaDB | 520 | hand-written code | 1.30 | 320 µs against 310 |
        | Orders on MariaDB, both with a tuned pool | 640 | hand-written code | 0.80 | 330 µs against 340 |
        . Messages of 100 bytes to Kafka . 400,000 . Kafka's bare client [\\d.]+ . 0.40 . 2.50 µs against 0.50 .

        These figures are of Bowline %s.
        """
            .formatted(BUILD)
            .lines()
            .toList(),
        readSpeedLines());
  }

  @Test
  void aPartRenewsOnlyItsOwnRowsWhichThenNameTheirVersion() throws Exception {
    publish("1.2.3", PRINTED);
    String untouched = readSection(PublishedBenchmark.SPRING);

    publish("9.8.7", PRINTED, "spring-5ms", "--rounds", "9");

    assertEquals(9, runs.getLast().rounds());
    assertEquals(untouched, readSection(PublishedBenchmark.SPRING));
    String section = readSection(PublishedBenchmark.SPRING_5MS);
    assertTrue(section.startsWith("Bowline " + BUILD + ": `benchmarks/run spring"), section);
    assertTrue(section.endsWith("--rounds 9`\n\n" + AT_5_MS), section);
    List<String> speed = readSpeedLines();
    assertTrue(speed.getFirst().endsWith("| Bowline's version |"), speed::toString);
    assertEquals(1, speed.stream().filter(line -> line.endsWith("| " + BUILD + " |")).count());
    assertEquals(6, speed.stream().filter(line -> line.contains("| 1.2.3 on Java")).count());
  }

  @Test
  void bothDistancesShareOneRunWithoutTheUnpublishedServices() throws Exception {
    publish("9.8.7", PRINTED, "spring", "spring-5ms");

    assertEquals(1, runs.size());
    BenchmarkOptions run = runs.getFirst();
    assertTrue(run.isSelected("An order, PostgreSQL 2 ms away", "hand-written, again"));
    assertTrue(run.isSelected("PostgreSQL 5 ms away: an order", "Namastack"));
    assertFalse(run.isSelected("An order, PostgreSQL 2 ms away", "Spring Modulith"));
    assertFalse(run.isSelected("A backlog, PostgreSQL 2 ms away", "hand-written"));
    assertTrue(readSection(PublishedBenchmark.SPRING).endsWith("`\n\n" + AT_2_MS));
  }

  @Test
  void aTableWithAServiceThatIsNotWarmIsNotPublished() throws Exception {
    String before = readSection(PublishedBenchmark.SPRING_5MS);
    String printed = AT_2_MS + AT_5_MS + "\nNOT WARM: gruelbox\n";

    IllegalStateException failure =
        assertThrows(
            IllegalStateException.class, () -> publish("9.8.7", printed, "spring", "spring-5ms"));

    assertTrue(failure.toString().endsWith("headline spring-5ms"), failure::toString);
    assertEquals(before, readSection(PublishedBenchmark.SPRING_5MS));
    assertTrue(readSection(PublishedBenchmark.SPRING).endsWith(AT_2_MS));
  }

  /** Fails too if the README is not in step with the results. */
  @Test
  void aFailedOrIncompleteBenchmarkIsReportedAndChangesNothing() throws IOException {
    String withoutAPeer = AT_2_MS.replace("Namastack", "another");
    assertThrows(IllegalStateException.class, () -> publish("9.8.7", ""));
    assertThrows(IllegalStateException.class, () -> publish("9.8.7", withoutAPeer, "spring"));
    assertThrows(IllegalArgumentException.class, () -> publish("9.8.7", PRINTED, "no-such-part"));
    for (String file : FILES) {
      assertEquals(
          Files.readString(REPOSITORY.resolve(file)), Files.readString(copy.resolve(file)), file);
    }
  }

  @Test
  void optionsThatWouldLeaveOutRowsAreRefusedBeforeMeasuring() {
    BenchmarkResultsUpdater headline =
        new BenchmarkResultsUpdater(copy, "9.8.7", arguments -> fail("It ran " + arguments));
    for (String line : List.of("spring --only gruel", "spring --rounds 2 kafka", "--sizes 100")) {
      assertThrows(
          IllegalArgumentException.class,
          () -> headline.measureAndUpdateResults(List.of(line.split(" "))));
    }
  }
}
