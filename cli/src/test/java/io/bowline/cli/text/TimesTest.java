// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.text;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.time.ZoneId;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class TimesTest {
  private static final Instant NOW = Instant.parse("2030-01-31T14:00:00Z");
  private static final ZoneId TOKYO = ZoneId.of("Asia/Tokyo");

  @ParameterizedTest
  @CsvSource({
    "2h, 2030-01-31T12:00:00Z",
    "500ms, 2030-01-31T13:59:59.500Z",
    "2026-03-01T12:00Z, 2026-03-01T12:00:00Z",
    "2026-03-01t12:00:00.5z, 2026-03-01T12:00:00.500Z",
    "2026-03-01T12:00-01:30, 2026-03-01T13:30:00Z",
    "+12026-03-01T12:00Z, +12026-03-01T12:00:00Z",
    "2026-03-01 12:00, 2026-03-01T03:00:00Z",
    "2026-03-01, 2026-02-28T15:00:00Z"
  })
  void theZoneAppliesOnlyToATimeWithoutAnOffset(String typed, String meant) {
    assertEquals(Instant.parse(meant), Times.parse(typed, TOKYO, NOW));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "2026", "0h", "2w", "2026-02-30", "14:00", "yesterday"})
  void anUnclearTimeGetsAnExample(String typed) {
    Exception refused =
        assertThrows(IllegalArgumentException.class, () -> Times.parse(typed, TOKYO, NOW));
    assertTrue(refused.toString().contains("write it like"), refused::toString);
  }
}
