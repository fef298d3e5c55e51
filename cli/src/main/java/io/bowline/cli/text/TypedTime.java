// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.text;

import io.bowline.engine.LogSafeText;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.TypeConversionException;

/**
 * A time as an operator types it, in any command or form: {@code now}, a duration such as {@code
 * 2h} for so long ago, or a date, a time of day or both, with an optional offset or zone.
 *
 * @param isAmbiguous whether the text names no date or no zone, or may mean another instant
 */
public record TypedTime(String text, Instant instant, boolean isAmbiguous) {
  /** A year has four digits, so that each time can be counted in milliseconds. */
  private static final Pattern DATE_TIME_ZONE =
      Pattern.compile(
          "(?=\\d+[-:])(?:(\\d{4}-\\d\\d-\\d\\d)(?:[Tt ]|$))?(\\d\\d?:[\\d:.]++)? ?(\\D.*)?");

  /** {@code 2030-01-31 09:00-10:00} has an offset, but may be meant as one hour. */
  private static final Pattern LIKE_A_RANGE = Pattern.compile("\\S+ \\d\\d?:\\d\\d ?-.*");

  private static final int MAX_QUOTED_CHARS = 60;

  /**
   * Reads a time. A duration needs its unit, since a bare number could be a year. A time without a
   * date is of today.
   *
   * @throws IllegalArgumentException with examples, if the text is not a time
   */
  public static TypedTime parse(String typed, ZoneId defaultZone, Instant now) {
    String text = typed.strip().replaceAll("\\h+", " ");
    Matcher parts = DATE_TIME_ZONE.matcher(text);
    if (!parts.matches()) {
      Duration ago =
          text.equalsIgnoreCase("now")
              ? Duration.ZERO
              : Spans.read(text.replaceFirst("(?i) ago$", "")).orElseThrow(() -> notATime(text));
      return new TypedTime(text, now.minus(ago), false);
    }
    try {
      String date = parts.group(1);
      String time = parts.group(2);
      String named = parts.group(3);
      ZoneId zone = named == null ? defaultZone : parseZone(named);
      LocalDateTime local =
          LocalDateTime.of(
              date == null ? LocalDate.ofInstant(now, zone) : LocalDate.parse(date),
              time == null
                  ? LocalTime.MIDNIGHT
                  : LocalTime.parse(time.replaceFirst("^\\d:", "0$0")));
      boolean isAmbiguous =
          date == null
              || named == null
              || zone.getRules().getValidOffsets(local).size() != 1
              || LIKE_A_RANGE.matcher(text).matches();
      return new TypedTime(text, local.atZone(zone).toInstant(), isAmbiguous);
    } catch (DateTimeException _) {
      throw notATime(text);
    }
  }

  /**
   * Reads a zone or an offset, in upper or lower case.
   *
   * @throws DateTimeException if it is neither
   */
  public static ZoneId parseZone(String text) {
    return ZoneId.of(
        ZoneId.getAvailableZoneIds().stream()
            .filter(text::equalsIgnoreCase)
            .findFirst()
            .orElse(text.toUpperCase(Locale.ROOT)));
  }

  /** Reads an argument of a command, with this machine's zone as the default. */
  public static TypedTime parseArgument(String typed) {
    try {
      return parse(typed, ZoneId.systemDefault(), Instant.now());
    } catch (IllegalArgumentException unreadable) {
      throw new TypeConversionException(unreadable.getMessage());
    }
  }

  private static IllegalArgumentException notATime(String text) {
    return new IllegalArgumentException(
        ("'%s' is not a time: write it like 2030-01-31 14:00 UTC, 2030-01-31T14:00+01:00, now,"
                + " or a duration such as 2h")
            .formatted(LogSafeText.truncateAndEscape(text, MAX_QUOTED_CHARS)));
  }

  /**
   * Returns the instant for a command that changes something, which must not guess a zone.
   *
   * @throws IllegalArgumentException if the text is ambiguous
   */
  public Instant requireZone() {
    if (isAmbiguous) {
      throw new IllegalArgumentException(
          ("'%s' is ambiguous. A command that changes something needs a zone or an offset, a date,"
                  + " and an offset where the clocks change: write it like 2030-01-31T14:00Z,"
                  + " 2030-01-31T14:00-05:00 or '2030-01-31 14:00 Europe/Berlin'")
              .formatted(text));
    }
    return instant;
  }
}
