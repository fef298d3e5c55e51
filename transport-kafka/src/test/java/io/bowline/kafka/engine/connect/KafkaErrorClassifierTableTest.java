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
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarFile;
import java.util.stream.Collectors;
import org.apache.kafka.common.errors.ApiException;
import org.junit.jupiter.api.Test;

/** The table against the client's exceptions, and against the verdicts expected of it. */
final class KafkaErrorClassifierTableTest {
  private static final Set<FailurePhase> OF_SENDS =
      Set.of(FailurePhase.HANDING_OVER, FailurePhase.FIRST_ANSWER, FailurePhase.LATER_ANSWER);

  /** The phase, the verdict, the exception, and the part of its message that selects the rule. */
  private static final String EXPECTED_SEND_RULES =
      """
      HANDING_OVER REFUSED (own fault) RecordTooLargeException
      HANDING_OVER REFUSED (own fault) SerializationException
      HANDING_OVER REFUSED InvalidTopicException
      HANDING_OVER REFUSED TopicAuthorizationException
      HANDING_OVER REFUSED AuthenticationException
      HANDING_OVER REFUSED IllegalArgumentException
      HANDING_OVER NOT_STORED BufferExhaustedException
      HANDING_OVER NOT_STORED TimeoutException
      HANDING_OVER NOT_STORED IllegalStateException: after producer has been closed
      HANDING_OVER UNKNOWN InterruptException
      HANDING_OVER UNKNOWN KafkaException: in an error state
      FIRST_ANSWER REFUSED (own fault) RecordTooLargeException
      FIRST_ANSWER REFUSED (own fault) RecordBatchTooLargeException
      FIRST_ANSWER REFUSED (own fault) InvalidRecordException
      FIRST_ANSWER REFUSED InvalidRecordException: The timestamp should be within
      FIRST_ANSWER REFUSED InvalidTimestampException
      FIRST_ANSWER REFUSED InvalidTopicException
      FIRST_ANSWER REFUSED TopicAuthorizationException
      FIRST_ANSWER REFUSED ClusterAuthorizationException
      FIRST_ANSWER REFUSED AuthenticationException
      FIRST_ANSWER REFUSED UnsupportedVersionException
      FIRST_ANSWER REFUSED UnsupportedForMessageFormatException
      FIRST_ANSWER REFUSED UnsupportedCompressionTypeException
      FIRST_ANSWER NOT_STORED KafkaException: part of a batch which had one more more invalid records
      FIRST_ANSWER UNKNOWN TimeoutException
      FIRST_ANSWER UNKNOWN NotEnoughReplicasException
      FIRST_ANSWER UNKNOWN NotEnoughReplicasAfterAppendException
      FIRST_ANSWER UNKNOWN PolicyViolationException
      FIRST_ANSWER UNKNOWN NetworkException
      FIRST_ANSWER UNKNOWN NotLeaderOrFollowerException
      FIRST_ANSWER UNKNOWN UnknownTopicOrPartitionException
      FIRST_ANSWER UNKNOWN UnknownProducerIdException
      FIRST_ANSWER UNKNOWN OutOfOrderSequenceException
      FIRST_ANSWER UNKNOWN CorruptRecordException
      FIRST_ANSWER UNKNOWN ProducerFencedException
      FIRST_ANSWER UNKNOWN InvalidProducerEpochException
      FIRST_ANSWER UNKNOWN InvalidPidMappingException
      FIRST_ANSWER UNKNOWN KafkaException: closed forcefully
      LATER_ANSWER UNKNOWN Throwable
      """;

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
  void eachFailureOfASendHasTheExpectedVerdict() {
    assertEquals(
        EXPECTED_SEND_RULES.lines().sorted().toList(),
        KafkaErrorClassifier.RULES.stream()
            .filter(row -> OF_SENDS.contains(row.phase()))
            .map(KafkaErrorClassifierTableTest::describe)
            .sorted()
            .toList());
  }

  @Test
  void onlyTheExpectedExceptionsEndAProducer() {
    assertEquals(
        List.of(
            "ProducerFencedException",
            "InvalidProducerEpochException",
            "InvalidPidMappingException",
            "OutOfOrderSequenceException",
            "ClusterAuthorizationException",
            "AuthenticationException",
            "UnsupportedVersionException"),
        KafkaErrorClassifier.FATAL_PRODUCER_ERRORS.stream().map(Class::getSimpleName).toList());
  }

  private static String describe(ErrorRule row) {
    String verdict = row.verdict().name() + (row.isMessageFault() ? " (own fault)" : "");
    String words = row.messagePart() == null ? "" : ": " + row.messagePart();
    return row.phase().name() + " " + verdict + " " + row.exceptionType().getSimpleName() + words;
  }
}
