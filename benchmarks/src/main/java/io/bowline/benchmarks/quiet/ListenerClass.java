// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.quiet;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.spi.ToolProvider;
import java.util.stream.IntStream;

/**
 * A class with one annotated method for each topic. It is generated, since the values of an
 * annotation are constants, and each listener needs a dead-letter topic of its own.
 */
enum ListenerClass {
  SPRING_KAFKA(
      "Spring Kafka",
      "spring-kafka",
      """
      @org.springframework.kafka.annotation.KafkaListener(topics = "TOPIC", groupId = "${group}")
      """),
  STARTER(
      "Bowline's starter",
      "starter",
      """
      @io.bowline.spring.BowlineListener(
          topic = "TOPIC", group = "${group}", deadLetters = "TOPIC.dead", inbox = true)
      """);

  static final int LISTENERS = 30;
  static final String CLASS_NAME = "generated.Listeners";

  private static final String SOURCE =
      """
      package generated;
      public class Listeners implements java.util.function.IntSupplier {
        private final java.util.Set<Integer> called = java.util.concurrent.ConcurrentHashMap.newKeySet();
        public int getAsInt() { return called.size(); }
      METHODS}
      """;

  private final String label;
  private final String kind;
  private final String annotation;

  ListenerClass(String label, String kind, String annotation) {
    this.label = label;
    this.kind = kind;
    this.annotation = annotation;
  }

  /** The name of its service in the tables. */
  String label() {
    return label;
  }

  /** The kind of its service, as the class {@code ListeningService} takes it. */
  String kind() {
    return kind;
  }

  /** Has the compiled class. */
  Path folder() {
    return benchmarksFolder().resolve("target/listeners/" + kind);
  }

  /** Writes and compiles the class, with a listener for each of these topics. */
  void compile(List<String> topics) throws IOException {
    String methods =
        IntStream.range(0, topics.size())
            .mapToObj(i -> formatMethod(i, topics.get(i)))
            .collect(joining());
    Path source = Files.createDirectories(folder()).resolve("Listeners.java");
    Files.writeString(source, SOURCE.replace("METHODS", methods));
    String classPath =
        Files.readString(benchmarksFolder().resolve("spring/target/run.classpath")).strip();
    String[] arguments = {
      "-proc:none", "-cp", classPath, "-d", folder().toString(), source.toString()
    };
    if (ToolProvider.findFirst("javac").orElseThrow().run(System.err, System.err, arguments) != 0) {
      throw new IllegalStateException("Cannot compile " + source + "; see above why");
    }
  }

  private String formatMethod(int number, String topic) {
    return annotation.replace("TOPIC", topic)
        + "public void on%s(String text) { called.add(%<s); }%n".formatted(number);
  }

  private static Path benchmarksFolder() {
    return Path.of(System.getProperty("bowline.root", "."), "benchmarks");
  }
}
