// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.text;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.cli.find.TimeRange;
import java.time.Instant;
import java.time.ZoneId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class TypedTimeTest {
  private static final Instant NOW = Instant.parse("2030-01-31T20:00:00Z");

  private static TypedTime parse(String text) {
    return TypedTime.parse(text, ZoneId.of("Asia/Tokyo"), NOW);
  }

  @ParameterizedTest
  @CsvSource({
    "2030-01-31 14:00 utc, 2030-01-31T14:00:00Z",
    "2030-01-31 14:00 europe/berlin, 2030-01-31T13:00:00Z",
    "2030-01-31 9:00 UTC, 2030-01-31T09:00:00Z",
    "2030-01-31  14:00  UTC, 2030-01-31T14:00:00Z",
    "2030-01-31t14:00:05.25z, 2030-01-31T14:00:05.250Z",
    "2030-01-31T14:00-05:00, 2030-01-31T19:00:00Z",
    "2030-01-31T14:00+0100, 2030-01-31T13:00:00Z",
    "2030-01-31 14:00 utc+2, 2030-01-31T12:00:00Z",
    "2030-01-31 utc, 2030-01-31T00:00:00Z",
    "2H, 2030-01-31T18:00:00Z",
    "2h ago, 2030-01-31T18:00:00Z",
    "2 hours ago, 2030-01-31T18:00:00Z",
    "1h30m, 2030-01-31T18:30:00Z",
    "NOW, 2030-01-31T20:00:00Z"
  })
  void aTimeIsReadAsPeopleTypeIt(String text, Instant expected) {
    assertEquals(expected, parse(text).requireZone());
  }

  @ParameterizedTest
  @CsvSource({
    "9:00, 2030-02-01T00:00:00Z",
    "9:00 utc, 2030-01-31T09:00:00Z",
    "2030-01-31 9:00, 2030-01-31T00:00:00Z",
    "2030-01-31 9:00-10:00, 2030-01-31T19:00:00Z",
    "2030-10-27 2:30 europe/berlin, 2030-10-27T00:30:00Z",
    "2030-03-31 2:30 europe/berlin, 2030-03-31T01:30:00Z"
  })
  void anAmbiguousTimeIsReadButRefusedForAChange(String text, Instant expected) {
    assertEquals(expected, parse(text).instant());
    assertThrows(IllegalArgumentException.class, parse(text)::requireZone);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "999999999-01-01",
        "+999999999-01-01T00:00Z",
        "2030-02-30",
        "2030-01-31 25:00",
        "2030-01-31 9:00 pm",
        "01/02/2030",
        "2030",
        "1h30",
        "2M",
        "ago",
        ""
      })
  void anythingElseIsRefusedWithExamples(String text) {
    String refusal = assertThrows(IllegalArgumentException.class, () -> parse(text)).toString();
    assertTrue(refusal.contains("is not a time: write it like"), refusal);
  }

  @Test
  void theZoneOfASearchMayHaveAnyCase() {
    assertEquals(
        ZoneId.of("Europe/Berlin"), TimeRange.parse("2h", null, "europe/berlin", NOW).zone());
  }
}
