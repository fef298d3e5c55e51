// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.text;

import io.bowline.engine.Durations;
import io.bowline.engine.LogSafeText;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;

/** Parses the times and time zones that an operator types. */
public final class Times {
  private static final int MAX_QUOTED_CHARS = 60;

  private Times() {}

  /**
   * Parses a date, a date with a time, or a duration such as {@code 2h} that means so long ago. A
   * duration needs its unit, because a bare number could mean a year, or seconds since 1970.
   *
   * @param zone of a time without an offset
   * @throws IllegalArgumentException with an example, if the text is none of these
   */
  public static Instant parse(String text, ZoneId zone, Instant now) {
    String iso = text.strip().replace(' ', 'T');
    try {
      if (iso.matches("\\d{4}-\\d\\d-\\d\\d")) {
        return LocalDate.parse(iso).atStartOfDay(zone).toInstant();
      }
      if (iso.matches("\\d{4}-.*T[\\d:.]+")) {
        return LocalDateTime.parse(iso).atZone(zone).toInstant();
      }
      return Durations.parse(iso)
          .map(now::minus)
          .orElseGet(() -> OffsetDateTime.parse(iso).toInstant());
    } catch (DateTimeException unreadable) {
      throw new IllegalArgumentException(
          ("'%s' is not a time: write it like 2030-01-31 14:00, 2030-01-31,"
                  + " 2030-01-31T14:00+01:00, or 2h for two hours ago")
              .formatted(LogSafeText.truncateAndEscape(text, MAX_QUOTED_CHARS)),
          unreadable);
    }
  }

  /**
   * Parses the name or the offset of a time zone.
   *
   * @throws IllegalArgumentException with an example, if the text is neither
   */
  public static ZoneId parseZone(String text) {
    try {
      return ZoneId.of(text.strip());
    } catch (DateTimeException unknown) {
      throw new IllegalArgumentException(
          "'%s' is not a time zone: write it like Europe/Berlin, UTC or +01:00"
              .formatted(LogSafeText.truncateAndEscape(text, MAX_QUOTED_CHARS)),
          unknown);
    }
  }
}
