// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.ported;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.mock.env.MockEnvironment;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Each of Boot's properties is honoured, is refused, or is known to change nothing that matters.
 */
final class SpringPropertyTranslationTest {
  /** Why a property changes neither order, values, keys, routing nor the start. */
  private static final Map<String, String> NO_EFFECT =
      Map.of(
          "belongs to a part that stays with Spring",
          "kafka.(streams|admin|listener.admin|template.admin)\\..*|rabbitmq.(listener.)?stream\\..*"
              + "|rabbitmq.template.(default-receive-queue|receive-timeout|reply-timeout)",
          "a message is acknowledged when its listener returns",
          "kafka.listener.(ack-(count|mode|time)|async-acks)"
              + "|kafka.consumer.(enable-auto-commit|auto-commit-interval)|.*\\.acknowledge-mode",
          "every send is confirmed, retried, and fails if it reaches no queue",
          "kafka.producer.(acks|retries)|rabbitmq.publisher-(confirm-type|returns)"
              + "|rabbitmq.template.(mandatory|retry\\..*)",
          "every send names its topic and tag",
          "kafka.template.default-topic|rabbitmq.template.(exchange|routing-key)",
          "a missing topic or queue fails the start",
          ".*\\.missing-(topics|queues)-fatal",
          "is a detail of something that is refused",
          "kafka.retry.topic\\.(?!enabled).*|kafka.template.allow-non-transactional"
              + "|.*\\.de-batching-enabled",
          "Boot applies it to the converter that Bowline calls",
          "rabbitmq.template.allowed-list-patterns",
          "names and monitoring",
          ".*\\.(client-id|observation-enabled|idle-(partition-)?event-interval|monitor-interval"
              + "|no-poll-threshold|log-container-config|change-consumer-thread-name)",
          "timing of polls, retries and the shutdown",
          ".*\\.(fetch-max-wait|fetch-min-size|max-poll-interval|poll-timeout|idle-between-polls"
              + "|auth-exception-retry-interval|immediate-stop|force-stop|close-timeout"
              + "|await-async-results-on-stop|retry.stateless)",
          "tuning of Spring's own connections",
          "rabbitmq.(cache\\..*|address-shuffle-mode|channel-rpc-timeout|connection-timeout"
              + "|requested-(channel-max|heartbeat)|max-inbound-message-body-size)");

  private static SpringPropertyTranslation translated(String system, String... properties) {
    MockEnvironment environment = new MockEnvironment().withProperty("bowline.ported", "true");
    TestPropertyValues.of(properties).applyTo(environment);
    return SpringPropertyTranslation.of(environment, system);
  }

  @Test
  void everyPropertyInTheMetadataOfBootIsDecided() throws IOException {
    List<JsonNode> all = metadata();
    assertThat(all)
        .map(one -> one.path("name").asString())
        .contains("spring.kafka.listener.type", "spring.rabbitmq.listener.type");
    assertThat(all)
        .filteredOn(one -> !isDecided(one))
        .map(one -> one.path("name").asString())
        .as("properties that need a rule, or a reason in NO_EFFECT")
        .isEmpty();
  }

  private static List<JsonNode> metadata() throws IOException {
    List<JsonNode> all = new ArrayList<>();
    for (URL file :
        Collections.list(
            SpringPropertyTranslationTest.class
                .getClassLoader()
                .getResources("META-INF/spring-configuration-metadata.json"))) {
      try (InputStream in = file.openStream()) {
        new JsonMapper().readTree(in).path("properties").forEach(all::add);
      }
    }
    all.removeIf(one ->
        !one.path("name").asString().matches("spring\\.(kafka|rabbitmq)\\..*")
            || one.path("deprecation").path("level").asString("").equals("error"));
    return all;
  }

  private static boolean isDecided(JsonNode property) {
    String name = property.path("name").asString();
    String type = property.path("type").asString();
    if (NO_EFFECT.values().stream().anyMatch(name.substring("spring.".length())::matches)) {
      return true;
    }
    String container = name.contains(".direct.") ? "direct" : "simple";
    try {
      return translated(
              name.startsWith("spring.kafka") ? "kafka" : "rabbitmq",
              "spring.kafka.listener.type=batch",
              "spring.rabbitmq.listener.type=" + container,
              "spring.rabbitmq.listener." + container + ".retry.enabled=true",
              name.endsWith("simple.batch-size")
                  ? "spring.rabbitmq.listener.simple.consumer-batch-enabled=true"
                  : "other=1",
              name
                  + (type.contains("Map<") ? ".linger.ms" : "")
                  + "="
                  + (type.endsWith("Boolean") ? "true" : "7"))
          .unusedProperties()
          .isEmpty();
    } catch (IllegalStateException refused) {
      return String.valueOf(refused.getMessage()).matches("(?s).*(" + name + "|batch = 7).*");
    }
  }

  @Test
  void allRefusalsComeAtOnceWithAdviceAndWithoutValues() {
    assertThat(
            assertThrows(
                    IllegalStateException.class,
                    () ->
                        translated(
                            "kafka",
                            "spring.kafka.producer.transactionIdPrefix=hunter2",
                            "spring.kafka.properties[partitioner.class]=hunter2",
                            "spring.kafka.consumer.properties.interceptor.classes=hunter2",
                            "spring.kafka.consumer.auto-offset-reset=none"))
                .getMessage())
        .contains(
            "TransactionalOutbox", "keys would move", "HandlerInterceptor", "bowline.listener.from")
        .doesNotContain("hunter2");
  }

  @Test
  void theClientGetsItsSettingsAsBootRanksThem() {
    assertEquals(
        Map.of("compression.type", "lz4", "batch.size", "1", "isolation.level", "read_uncommitted"),
        translated(
                "kafka",
                "spring.kafka.properties.compression.type=gzip",
                "spring.kafka.producer.compression-type=lz4",
                "spring.kafka.producer.batch-size=2KB",
                "spring.kafka.producer.properties.batch.size=1",
                "spring.kafka.consumer.isolation-level=READ-UNCOMMITTED",
                "spring.kafka.producer.acks=1")
            .transportSettings());
    assertEquals(
        Map.of(),
        translated("memory", "spring.kafka.producer.compression-type=lz4").transportSettings());
  }

  @Test
  void thePropertiesOfTheOtherBrokerAreLeftAlone() {
    assertEquals(
        Map.of("prefetch", "6"),
        translated(
                "rabbitmq",
                "spring.kafka.producer.transaction-id-prefix=tx",
                "spring.rabbitmq.listener.simple.prefetch=2",
                "spring.rabbitmq.listener.simple.concurrency=3")
            .transportSettings());
  }

  record Start(@Nullable String from) {}

  private static @Nullable String start(String... properties) {
    return translated("kafka", properties)
        .bindWithDefaults("bowline.listener", Start.class, new Start("unported"))
        .from();
  }

  @Test
  void aNewGroupStartsWhereKafkaWouldUnlessBowlinesPropertyIsSet() {
    assertEquals("newest", start());
    assertNull(start("spring.kafka.consumer.auto-offset-reset=earliest"));
    assertEquals("oldest", start("bowline.listener.from=oldest"));
  }

  @Test
  void onlyHeadersThatSpringWroteAsJsonLoseTheirQuotes() {
    assertThat(
            JsonStringUnquoter.unquoteHeaders(
                Map.of(
                    "spring_json_header_types",
                    "{\"a\":\"java.net.URI\",\"b\":\"java.lang.String\"}",
                    "a",
                    "\"$\\\"\\n\\u0041\\\\\"",
                    "b",
                    "\"b\"",
                    "c",
                    "\"c\"")))
        .containsAllEntriesOf(Map.of("a", "$\"\nA\\", "b", "\"b\"", "c", "\"c\""));
  }
}
