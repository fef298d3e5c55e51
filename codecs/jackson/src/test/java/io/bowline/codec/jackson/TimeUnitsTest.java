// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.jackson;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.bowline.message.Undecodable;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.Calendar;
import java.util.Date;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.json.JsonMapper;

/** Times as numbers since 1970. */
final class TimeUnitsTest {
  private static final Instant AT = Instant.parse("2026-03-04T10:00:00Z");
  private static final String SECONDS = "1772618400";
  private static final String MILLIS = SECONDS + "000";

  @ParameterizedTest
  @ValueSource(classes = {Instant.class, OffsetDateTime.class, ZonedDateTime.class})
  void finerUnitsAreNotReadAsSeconds(Class<?> type) {
    JacksonCodec<?> codec = JacksonCodec.of(type);
    for (String number : List.of(MILLIS, "-" + MILLIS, MILLIS + ".5", MILLIS + "000")) {
      assertRefused(codec, number);
      assertRefused(codec, quoted(number));
    }
    assertRefused(codec, quoted(" +" + MILLIS + " "));
    assertRefused(codec, "1.7726184E12");
    assertThrows(Undecodable.class, () -> codec.decode(Bodies.of(MILLIS + "000000")));
    assertEquals(codec.decode(Bodies.of(quoted(AT))), codec.decode(Bodies.of(quoted(SECONDS))));
  }

  @ParameterizedTest
  @ValueSource(classes = {Date.class, Calendar.class, Timestamp.class, java.sql.Date.class})
  void otherUnitsAreNotReadAsMilliseconds(Class<?> type) {
    JacksonCodec<?> codec = JacksonCodec.of(type);
    for (String number : List.of(SECONDS, MILLIS + "000", MILLIS + "000000")) {
      assertRefused(codec, number);
      assertRefused(codec, quoted(number));
    }
    assertTrue(type.isInstance(codec.decode(Bodies.of(quoted(MILLIS)))));
  }

  /** A day of birth in January 1970, the epoch, and the usual values for "never". */
  @ParameterizedTest
  @ValueSource(longs = {1_724_400_000, 0, -1, 253_402_300_799_000L, Long.MAX_VALUE})
  void unusualMillisecondsAreRead(long millis) {
    Calendar read = JacksonCodec.of(Calendar.class).decode(Bodies.of("" + millis));
    assertEquals(millis, read.getTimeInMillis());
  }

  @Test
  void keysOfMapsAreChecked() {
    var dates = JacksonCodec.of(new TypeReference<Map<Date, Integer>>() {});
    assertRefused(dates, "{" + quoted(SECONDS) + ":1}");
    assertEquals(Map.of(Date.from(AT), 1), dates.decode(Bodies.of("{" + quoted(MILLIS) + ":1}")));
    var instants = JacksonCodec.of(new TypeReference<Map<Instant, Integer>>() {});
    assertThrows(Undecodable.class, () -> instants.decode(Bodies.of("{" + quoted(MILLIS) + ":1}")));
  }

  @Test
  void aTimeWithItsTypeIsChecked() {
    record Typed(@JsonTypeInfo(use = JsonTypeInfo.Id.CLASS) Instant at) {}
    assertRefused(JacksonCodec.of(Typed.class), "{\"at\":[\"java.time.Instant\"," + MILLIS + "]}");
  }

  @Test
  void aMapperOfTheUserIsCheckedInItsOwnUnit() {
    JsonMapper plain = JsonMapper.builder().build();
    assertRefused(JacksonCodec.of(Instant.class, plain), quoted(MILLIS));
    assertRefused(JacksonCodec.of(LocalDate.class, plain), SECONDS);
    JsonMapper inMillis =
        JacksonCodec.mapper()
            .rebuild()
            .disable(DateTimeFeature.READ_DATE_TIMESTAMPS_AS_NANOSECONDS)
            .build();
    assertEquals(AT, JacksonCodec.of(Instant.class, inMillis).decode(Bodies.of(MILLIS)));
    assertRefused(JacksonCodec.of(Instant.class, inMillis), SECONDS);
  }

  @Test
  void digitsInADeclaredFormatAreNoNumber() {
    record Compact(@JsonFormat(pattern = "yyyyMMddHHmmss", timezone = "UTC") Instant at) {}
    Compact read = JacksonCodec.of(Compact.class).decode(Bodies.of("{\"at\":\"20260304100000\"}"));
    assertEquals(AT, read.at());
  }

  private static String quoted(Object text) {
    return "\"" + text + "\"";
  }

  private static void assertRefused(JacksonCodec<?> codec, String json) {
    String message =
        assertThrows(Undecodable.class, () -> codec.decode(Bodies.of(json)), json).toString();
    assertTrue(message.contains("where ISO 8601 or"), message);
    assertFalse(message.contains("7726184"), message);
  }
}
