// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.kafka.engine.connect.KafkaErrorClassifier.ErrorRule;
import io.bowline.kafka.engine.connect.KafkaErrorClassifier.FailurePhase;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.jar.JarFile;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.ApiException;
import org.junit.jupiter.api.Test;

/** The table against the client's exceptions, and against the documentation. */
final class KafkaErrorClassifierTableTest {
  private static final Set<FailurePhase> OF_SENDS =
      Set.of(FailurePhase.HANDING_OVER, FailurePhase.FIRST_ANSWER, FailurePhase.LATER_ANSWER);

  @Test
  void eachExceptionOfTheClientIsInTheTableOrUnknownOnPurpose() throws Exception {
    Set<String> onPurpose = new TreeSet<>(lines("unknown-on-purpose.txt"));
    Set<String> classified = new TreeSet<>();
    Set<String> unclassified = new TreeSet<>();
    for (Class<?> kind : exceptionsOfTheClient()) {
      (inTable(kind) ? classified : unclassified).add(kind.getSimpleName());
    }
    assertTrue(classified.size() >= 30, "found only " + classified);
    assertEquals(
        String.join("\n", onPurpose),
        String.join("\n", unclassified),
        "These exceptions have no row in KafkaSendErrorRules, so a send that sees one is UNKNOWN."
            + " Give a new one its row, with the evidence, or name it in unknown-on-purpose.txt");
  }

  private static boolean inTable(Class<?> kind) {
    return KafkaErrorClassifier.RULES.stream()
        .filter(row -> row.phase() != FailurePhase.LATER_ANSWER && OF_SENDS.contains(row.phase()))
        .anyMatch(row -> row.messagePart() == null && row.exceptionType().isAssignableFrom(kind));
  }

  private static List<Class<?>> exceptionsOfTheClient() throws IOException, URISyntaxException {
    Path jar =
        Path.of(ApiException.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    String folder = ApiException.class.getPackageName().replace('.', '/') + "/";
    try (JarFile file = new JarFile(jar.toFile())) {
      return file.stream()
          .map(entry -> entry.getName())
          .filter(name -> name.startsWith(folder) && name.endsWith(".class"))
          .map(name -> loaded(name.replace('/', '.').replace(".class", "")))
          .filter(Throwable.class::isAssignableFrom)
          .collect(Collectors.toList());
    }
  }

  private static Class<?> loaded(String name) {
    try {
      return Class.forName(name);
    } catch (ClassNotFoundException e) {
      throw new AssertionError(e);
    }
  }

  private static List<String> lines(String resource) throws IOException {
    try (InputStream in =
        Objects.requireNonNull(KafkaErrorClassifierTableTest.class.getResourceAsStream(resource))) {
      return new String(in.readAllBytes(), UTF_8)
          .lines()
          .filter(line -> !line.isBlank() && !line.startsWith("#"))
          .toList();
    }
  }

  @Test
  void theDocumentationShowsThisTable() throws IOException {
    Path root = Path.of(Objects.requireNonNull(System.getProperty("bowline.root")));
    String text = Files.readString(root.resolve("docs/reference/brokers.md"));
    String section = text.substring(text.indexOf("### Kafka"), text.indexOf("### RabbitMQ"));
    assertEquals(
        OF_SENDS.stream().sorted().map(KafkaErrorClassifierTableTest::list).toList(),
        Stream.of(section.split("\n\n")).filter(block -> block.startsWith("- ")).toList());
    String ending =
        KafkaErrorClassifier.FATAL_PRODUCER_ERRORS.stream()
            .map(kind -> "`" + kind.getSimpleName() + "`")
            .collect(Collectors.joining(", ", "producer after these: ", "\n"));
    assertTrue(section.contains(ending), "docs/reference/brokers.md lacks: " + ending);
  }

  /** The exceptions of one moment, with a list item for each outcome. */
  private static String list(FailurePhase moment) {
    Map<String, StringJoiner> items = new LinkedHashMap<>();
    for (ErrorRule row : KafkaErrorClassifier.RULES) {
      if (row.phase() == moment) {
        String outcome =
            "**" + row.verdict() + "**" + (row.isMessageFault() ? ", by its own fault" : "");
        items
            .computeIfAbsent(outcome, key -> new StringJoiner(", ", "- " + key + ": ", ""))
            .add(name(row));
      }
    }
    return items.values().stream().map(String::valueOf).collect(Collectors.joining("\n"));
  }

  private static String name(ErrorRule row) {
    if (row.exceptionType() == Throwable.class) {
      return "any exception";
    }
    String words = row.messagePart() == null ? "" : " (\"" + row.messagePart() + "\")";
    return "`" + row.exceptionType().getSimpleName() + "`" + words;
  }
}
