// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DeadLetterHeaderReaderTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-03-01T12:34:56Z",
        "2026-03-01T12:34:56.7Z",
        "2028-02-29T23:59:59.012Z",
        "1969-12-31T00:00:00.123456789Z",
        "2026-03-01T24:00:00Z",
        "2016-12-31T23:59:60Z",
        "2026-03-01T12:34:56+02:00",
        "+12026-03-01T12:34:56Z"
      })
  void aTimeIsReadAsTheJdkReadsIt(String text) {
    assertEquals(Optional.of(Instant.parse(text)), DeadLetterHeaderReader.parseTime(text));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "Z",
        "2026-02-30T12:34:56Z",
        "2026-03-01T12:60:56Z",
        "2026-03-01 12:34:56Z",
        "2026-03-01T12:34:56.1x3Z",
        "2026-03-01T12:34:56.123",
        "2026-03-01T12:34:56.1234567890Z"
      })
  void aGarbledTimeIsNone(String text) {
    assertEquals(Optional.empty(), DeadLetterHeaderReader.parseTime(text));
  }
}
