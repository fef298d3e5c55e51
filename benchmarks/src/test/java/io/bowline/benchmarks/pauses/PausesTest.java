// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.pauses;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.benchmarks.pauses.OrderLedger.Effect;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PausesTest {
  @ParameterizedTest
  @CsvSource({"kafka,session.timeout.ms", "rabbitmq,heartbeat", "rocketmq,retry-store"})
  void theManualHasTheRecommendedSettingsOfEachBroker(String broker, String setting)
      throws IOException {
    String yaml =
        ServiceSettings.RECOMMENDED.readYaml(
            Path.of(System.getProperty("bowline.root", "..")), broker);
    assertTrue(yaml.contains("outbox.name:") && yaml.contains(setting + ":"), yaml);
    assertEquals(1, yaml.lines().filter(line -> line.startsWith("---")).count(), yaml);
  }

  @Test
  void onlyTheCustomerOrQueueOfASlowCallIsCountedApart() {
    List<Effect> effects =
        List.of(
            new Effect(1, "anna", "a/0@1 x", 20),
            new Effect(2, "ben", "a/0@2 y", 19),
            new Effect(3, "cleo", "a/1@1 z", 0.5));
    assertEquals(
        "2 | 19.0 s | 50.0 % | 1, up to 20.0 s",
        DelaySummary.of(effects, OptionalInt.of(1), "kafka").toCells());
    assertEquals(
        "1 | 0.5 s | 0.0 % | 2, up to 20.0 s",
        DelaySummary.of(effects, OptionalInt.of(1), "rocketmq").toCells());
    assertEquals(
        "3 | 20.0 s | 66.7 % | none",
        DelaySummary.of(effects, OptionalInt.empty(), "rocketmq").toCells());
  }
}
