// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.engine.Durations;
import io.bowline.engine.LogSafeText;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The range of time to which a search is limited.
 *
 * @param since its first instant; null for no bound
 * @param until the first instant after it; null for no bound
 * @param zone in which its times are read and shown
 */
public record TimeRange(@Nullable Instant since, @Nullable Instant until, ZoneId zone) {
  private static final DateTimeFormatter SHOWN =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT);
  private static final int MAX_QUOTED_CHARS = 60;

  /**
   * Reads what an operator has typed, of which each part may be null.
   *
   * @param zone by default that of this machine
   * @throws IllegalArgumentException with an example, if a part cannot be read
   */
  public static TimeRange parse(
      @Nullable String since, @Nullable String until, @Nullable String zone, Instant now) {
    ZoneId in = zone == null ? ZoneId.systemDefault() : parseZone(zone.strip());
    Instant first = since == null ? null : parseTime(since.strip(), in, now);
    Instant end = until == null ? null : parseTime(until.strip(), in, now);
    TimeRange range = new TimeRange(first, end, in);
    if (first != null && end != null && !first.isBefore(end)) {
      throw new IllegalArgumentException(
          "The range %s is empty: give an end after its start".formatted(range.describe()));
    }
    return range;
  }

  private static ZoneId parseZone(String text) {
    try {
      return ZoneId.of(text);
    } catch (DateTimeException unknown) {
      throw new IllegalArgumentException(
          "'%s' is not a time zone: write it like Europe/Berlin, UTC or +01:00"
              .formatted(LogSafeText.truncateAndEscape(text, MAX_QUOTED_CHARS)),
          unknown);
    }
  }

  private static Instant parseTime(String text, ZoneId zone, Instant now) {
    String iso = text.replace(' ', 'T');
    try {
      if (iso.matches("\\d{4}-\\d\\d-\\d\\d")) {
        return LocalDate.parse(iso).atStartOfDay(zone).toInstant();
      }
      if (iso.matches("\\d{4}-.*T[\\d:.]+")) {
        return LocalDateTime.parse(iso).atZone(zone).toInstant();
      }
      return iso.matches("\\d{4}-.*")
          ? OffsetDateTime.parse(iso).toInstant()
          : now.minus(Durations.parse(text).orElseThrow(() -> notATime(text)));
    } catch (DateTimeException unreadable) {
      throw notATime(text);
    }
  }

  private static IllegalArgumentException notATime(String text) {
    return new IllegalArgumentException(
        ("'%s' is not a time: write it like 2030-01-31 14:00, 2030-01-31, 2030-01-31T14:00+01:00,"
                + " or 2h for two hours ago")
            .formatted(LogSafeText.truncateAndEscape(text, MAX_QUOTED_CHARS)));
  }

  public boolean isBounded() {
    return since != null || until != null;
  }

  /** Whether a time is in the range. An unknown one may be. */
  boolean mayContain(@Nullable Instant time) {
    return time == null
        || ((since == null || !time.isBefore(since)) && (until == null || time.isBefore(until)));
  }

  /** Names the bounds and the zone: {@code from 2030-01-31 14:00:00 (Europe/Berlin)}. */
  public String describe() {
    return (since == null ? "" : "from " + SHOWN.format(since.atZone(zone)) + " ")
        + (until == null ? "" : "until " + SHOWN.format(until.atZone(zone)) + " ")
        + "(%s)".formatted(zone);
  }
}
