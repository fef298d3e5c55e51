// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.headline;

import static java.util.stream.Collectors.joining;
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
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The command that renews the headline figures. */
final class BenchmarkResultsUpdaterTest {
  private static final Path REPOSITORY = Path.of(System.getProperty("bowline.root", ".."));
  private static final List<String> FILES =
      List.of("README.md", "benchmarks/RESULTS.md", "benchmarks/headline.svg");
  private static final String PRINTED =
      """
      ### pipelined, window 1,000
      | 100 | Bowline | 5 | 9.11 (9.10 to 9.12) | 1 |
      | 1,024 | bare | 100 | 1.00 (1.00 to 1.00) | 1 |
      | 1,024 | Bowline, pipelined order | 5 | 9.21 (9.20 to 9.22) | 1 |
      | 1,024 | Bowline | 930 | 9.31 (9.30 to 9.32) | 1 |
      """;

  @TempDir Path copy;

  @BeforeEach
  void copyPages() throws IOException {
    Files.createDirectory(copy.resolve("benchmarks"));
    for (String file : FILES) {
      Files.copy(REPOSITORY.resolve(file), copy.resolve(file));
    }
  }

  @Test
  void aRowIsRenewedWithItsPrintedRatioAndTheOthersStay() throws Exception {
    BenchmarkResultsUpdater.Runner runner =
        arguments -> {
          BenchmarkOptions options = BenchmarkOptions.parse(arguments.toArray(String[]::new));
          assertEquals(List.of(1024), options.bodySizes());
          assertEquals(9, options.rounds());
          assertTrue(options.isSelected("pipelined, window 1,000", "bare"));
          assertFalse(options.isSelected("one by one", "Bowline"));
          return PRINTED;
        };
    new BenchmarkResultsUpdater(copy, "9.8.7", runner)
        .measureAndUpdateResults(List.of("send-rabbitmq", "--rounds", "9"));
    assertEquals(
        Files.readString(REPOSITORY.resolve("README.md")),
        Files.readString(copy.resolve("README.md")));
    assertTrue(Files.readString(copy.resolve(FILES.get(1))).contains("--rounds 9`\n\n" + PRINTED));
    assertTrue(Files.readString(copy.resolve(FILES.get(2))).contains(">9.31<"));
  }

  @Test
  void theReadmeHasOnlyTheWorstRowAgainstKafkasBareClient() throws Exception {
    String printed =
        """
        ### nothing to do
        | 1,024 | Bowline | 701 | 0.02 (0.01 to 0.03) | 1 |
        """;

    new BenchmarkResultsUpdater(copy, "9.8.7", arguments -> printed)
        .measureAndUpdateResults(List.of("consume-kafka"));

    assertLinesMatch(
        List.of(".*from Kafka, empty handler . 701 . Kafka's bare client [\\d.]+ . 0.02 . 9.8.7 ."),
        readSpeedLines().filter(line -> line.contains("bare client")).toList());
    assertEquals(
        1,
        readSpeedLines().filter(line -> line.contains("9.8.7")).count(),
        "the other rows keep the versions that they were measured with");
    assertTrue(
        Files.readString(copy.resolve(FILES.get(1)))
            .contains("<!-- measured: consume-kafka -->\nBowline 9.8.7: `benchmarks/run consume"));
  }

  @Test
  void theReadmeHasFourRowsAndNamesTheOtherOutboxesWithTheirVersions() throws Exception {
    String printed =
        """
        ### An order through a Spring Boot service, PostgreSQL 2 ms away

        | who | orders/s | ratio (least to most) | CPU us | garbage B | compiler us |
        |---|--:|--:|--:|--:|--:|
        | hand-written | 1,000 | 1.00 (1.00 to 1.00) | 110 | 1,000 | 1 |
        | Bowline's starter | 200 | 0.20 (0.19 to 0.21) | 1,220 | 1,000 | 1 |
        | Bowline's starter, recommended | 300 | 0.30 (0.29 to 0.31) | 130 | 1,000 | 1 |
        | Bowline's starter, immediate appends | 400 | 0.40 (0.39 to 0.41) | 140 | 1,000 | 1 |
        | gruelbox | 500 | 0.50 (0.49 to 0.51) | 150 | 1,000 | 1 |
        | Spring Modulith | 600 | 0.60 (0.59 to 0.61) | 160 | 1,000 | 1 |
        | Bowline in plain Java | 700 | 0.70 (0.69 to 0.71) | 170 | 1,000 | 1 |

        | who | round trips to the database | SQL statements | requests to Kafka |
        |---|--:|--:|--:|
        | Bowline's starter, recommended | 7.1 | 12.3 | 0.22 |

        ### MariaDB 2 ms away: an order through a Spring Boot service
        | Bowline's starter | 800 | 0.80 (0.79 to 0.81) | 180 | 1,000 | 1 |
        """;

    new BenchmarkResultsUpdater(copy, "9.8.7", arguments -> printed)
        .measureAndUpdateResults(List.of("spring", "spring-mariadb"));

    String speed = readSpeedLines().collect(joining("\n"));
    assertEquals(4, speed.lines().filter(line -> line.matches(".*[|] \\d[.]\\d\\d [|].*")).count());
    for (String expected :
        List.of(
            "PostgreSQL with the starter's defaults | 200 | hand-written code | 0.20 | 9.8.7 |",
            "MariaDB with the starter's defaults | 800 | hand-written code | 0.80 | 9.8.7 |",
            "plain Java | 700 | hand-written code | 0.70 | 9.8.7 |")) {
      assertTrue(speed.contains(expected), speed);
    }
    assertTrue(
        speed.matches("(?s).*gruelbox [\\d.]+ reached 0.50 .* Modulith [\\d.]+ reached 0.60.*"),
        speed);
  }

  /** The generated part of the README. */
  private Stream<String> readSpeedLines() throws IOException {
    return Files.readAllLines(copy.resolve("README.md")).stream()
        .dropWhile(line -> !line.equals("<!-- measured: summary -->"))
        .skip(1)
        .takeWhile(line -> !line.equals("<!-- end -->"));
  }

  @Test
  void theStartIsRenewedWithoutTheBursts() throws Exception {
    String title = "The start of a Spring Boot service with 30 listeners on Kafka";
    String tables =
        """
        ### %s

        | who | started after s | all listeners work after s |
        |---|--:|--:|
        | Bowline's starter, on loopback | 1.0 | 2.0 |

        #### The same service without messages

        | who | CPU ms in a second | divided by the listeners |
        |---|--:|--:|
        | Bowline's starter | 30 | 1.0 |
        """
            .formatted(title);

    new BenchmarkResultsUpdater(copy, "9.8.7", arguments -> "[bowline] Kafka\n\n" + tables)
        .measureAndUpdateResults(List.of("start"));

    assertTrue(
        Files.readString(copy.resolve(FILES.get(1))).contains("`\n\n" + tables + "<!-- end"));
    assertTrue(optionsOf("start").isSelected(title, "Spring Kafka"));
    assertFalse(optionsOf("quiet").isSelected(title, "Spring Kafka"));
    for (String other : List.of("A burst of 100 messages", "20 quiet consumers of Kafka")) {
      assertFalse(optionsOf("start").isSelected(other, "Bowline"));
      assertTrue(optionsOf("quiet").isSelected(other, "Bowline"));
    }
  }

  private static BenchmarkOptions optionsOf(String run) {
    return BenchmarkOptions.parse(
        BenchmarkResultsUpdater.findBenchmark(run).arguments().toArray(String[]::new));
  }

  @Test
  void theChartHasAtMostEightRowsAndBeginsWithTheSpringService() {
    List<ChartBarSpec> rows =
        PublishedBenchmark.ALL.stream().flatMap(run -> run.chartRows().stream()).toList();
    assertTrue(rows.size() <= 8, rows::toString);
    assertEquals("Bowline's starter", rows.get(0).bowlineLinePrefix());
  }

  /** Fails too if the README or the chart is not in step with the results. */
  @Test
  void aFailedBenchmarkIsReportedAndChangesNothing() throws IOException {
    BenchmarkResultsUpdater headline = new BenchmarkResultsUpdater(copy, "9.8.7", arguments -> "");
    assertThrows(
        IllegalStateException.class,
        () -> headline.measureAndUpdateResults(List.of("consume-kafka")));
    assertThrows(
        IllegalArgumentException.class,
        () -> headline.measureAndUpdateResults(List.of("no-such-row")));
    for (String file : FILES) {
      assertEquals(
          Files.readString(REPOSITORY.resolve(file)), Files.readString(copy.resolve(file)), file);
    }
  }

  @Test
  void optionsThatWouldLeaveOutRowsAreRefusedBeforeMeasuring() {
    BenchmarkResultsUpdater headline =
        new BenchmarkResultsUpdater(copy, "9.8.7", arguments -> fail("It ran " + arguments));
    for (String line : List.of("pauses --only kafka", "pauses --seed 2 kafka", "--sizes 100")) {
      assertThrows(
          IllegalArgumentException.class,
          () -> headline.measureAndUpdateResults(List.of(line.split(" "))));
    }
  }
}
