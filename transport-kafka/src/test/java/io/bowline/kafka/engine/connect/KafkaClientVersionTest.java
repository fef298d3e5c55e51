// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class KafkaClientVersionTest {
  @ParameterizedTest
  @ValueSource(
      strings = {"3.9.2", "3.9.10", "4.0.2", "4.1.2", "4.2.0", "4.4.0", "5.0.0", "4.2.0-ccs", "?"})
  void clientVersionsWithoutTheBugAreAccepted(String version) {
    assertTrue(KafkaClientVersion.isSafe(version));
  }

  @ParameterizedTest
  @ValueSource(strings = {"2.8.2", "3.8.1", "3.9.0", "3.9.1", "4.0.1", "4.1.1", "4.1.0-rc1", "4.1"})
  void clientVersionsWithTheBugAreNotAccepted(String version) {
    assertFalse(KafkaClientVersion.isSafe(version));
  }

  @Test
  void theClientReportsItsVersion() {
    assertTrue(
        KafkaClientVersion.readFromClassPath().matches("\\d+\\.\\d+.*"),
        KafkaClientVersion::readFromClassPath);
  }
}
