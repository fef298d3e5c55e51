// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The code in the README, the manual and the tutorial fits the API. */
final class SamplesTest {
  private static final List<SourceFile> FILES = Repository.files();
  private static final SampleRules SAMPLES = new SampleRules(FILES);
  private static final List<SourceFile> PAGES =
      FILES.stream().filter(SampleRules::isForUsers).toList();

  @Test
  void javaBlocksCompile() {
    Findings.none(SAMPLES.errors(PAGES));
  }

  @Test
  void excerptsAreInTheirFiles() {
    Findings.none(PAGES.stream().flatMap(SAMPLES::staleExcerpts));
  }

  @Test
  void errorsAreReportedAtTheirLines() {
    String text =
        """
        <!-- given: record Order(String id) {} Order order; void bill(Order order) {} -->
        ```java
        Message message = Message.to("orders").text(order.id());
        producer.publish(message);
        ```
        ```java
        @BowlineListener(topic = "orders", group = "billing")
        void placed(Order placed) { bill(placed); producer.send(message); new Later(); }
        @BowlineListener(topic = "orders", group = "billing", outbox = true)
        void cancelled(Order cancelled) {}
        ```
        ```java
        import java.util.List;
        public class Later {
          List<Bowline> notImported;
        }
        ```
        <!-- not compiled: Spring Kafka -->
        ```java
        @KafkaListener void before() {}
        ```
        """;
    assertEquals(
        List.of("a.md:15", "a.md:4", "a.md:9"),
        places(SAMPLES.errors(List.of(new SourceFile("a.md", text)))));
  }

  @Test
  void aStaleExcerptIsFound() {
    String text =
        """
        <!-- from: a.sql -->
        ```sql
        two
        ```
        <!-- from: a.sql -->
        ```sql
        three
        ```
        """;
    SampleRules rules = new SampleRules(List.of(new SourceFile("a.sql", "one\n  two\n")));
    assertEquals(List.of("a.md:7"), places(rules.staleExcerpts(new SourceFile("a.md", text))));
  }

  private static List<String> places(Stream<Finding> findings) {
    return findings.map(Finding::place).sorted().toList();
  }
}
