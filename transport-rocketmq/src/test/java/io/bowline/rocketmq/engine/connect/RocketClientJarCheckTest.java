// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which versions of RocketMQ's client are accepted. */
final class RocketClientJarCheckTest {
  @ParameterizedTest
  @ValueSource(strings = {"5.0.7", "5.1.0", "6.2.0-SNAPSHOT"})
  void anUnfitVersionIsRefusedWithTheRemedy(String version) {
    TransportException refused =
        assertThrows(TransportException.class, () -> RocketClientJarCheck.checkVersion(version));
    assertEquals(Verdict.REFUSED, refused.verdict());
    assertTrue(refused.toString().contains(version + ". Use "), refused::toString);
  }

  @ParameterizedTest
  @ValueSource(strings = {"5.2.0", "5.2.2"})
  void aTestedVersionPassesWithoutAWarning(String version) {
    assertEquals(Optional.empty(), RocketClientJarCheck.checkVersion(version));
  }

  @ParameterizedTest
  @ValueSource(strings = {"5.2.1", "5.10.0", "null"})
  void anyOtherVersionPassesWithAWarning(String version) {
    String warning = RocketClientJarCheck.checkVersion(version).orElseThrow();
    assertTrue(warning.contains("not tested") && warning.contains("5.2.0 or 5.2.2"), warning);
  }
}
