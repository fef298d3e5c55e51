// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoField;
import java.time.temporal.TemporalAccessor;
import java.util.Calendar;
import java.util.Date;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Recognises a time since 1970 that was written in one unit and read in another. Jackson reads such
 * a number, quoted or not, as seconds for java.time, as milliseconds for a Date and as days for a
 * LocalDate, so that 2026 may become 58142 or 1970. The result shows which unit was used, since a
 * mapper or a format may have chosen another one.
 */
public final class WrongTimeUnitDetector {
  private static final Pattern NUMBER = Pattern.compile("[+-]?\\d+(?:\\.\\d*)?(?:[eE][+-]?\\d+)?");

  /**
   * A number that is too large to be seconds since 1970: it is the year 5138 in seconds, or 1973 in
   * milliseconds.
   */
  private static final double IMPLAUSIBLE_EPOCH_SECONDS = 1e11;

  /** A number of days since 1970 that lies after the year 9999. */
  private static final double IMPLAUSIBLE_EPOCH_DAYS = 3e6;

  /** The years 2001 and 2100 in seconds. */
  private static final double YEAR_2001_EPOCH_SECONDS = 1e9;

  private static final double YEAR_2100_EPOCH_SECONDS = 4.1e9;

  /**
   * Midnight in any zone is a multiple of a quarter of an hour, so a date of birth in early 1970 is
   * not taken for a wrong unit.
   */
  private static final double QUARTER_HOUR_MILLIS = 900_000;

  private WrongTimeUnitDetector() {}

  /** Whether Jackson may read this type from a number since 1970. */
  public static boolean isTimeType(Class<?> type) {
    return Stream.of(
            Instant.class,
            OffsetDateTime.class,
            ZonedDateTime.class,
            LocalDate.class,
            Date.class,
            Calendar.class)
        .anyMatch(time -> time.isAssignableFrom(type));
  }

  /**
   * Describes the wrong unit of a time that was parsed from this text, without quoting the text;
   * empty if the unit is plausible.
   */
  public static Optional<String> findUnitError(String text, @Nullable Object time) {
    if (!NUMBER.matcher(text.strip()).matches()) {
      return Optional.empty();
    }
    double number = Double.parseDouble(text.strip());
    if (time instanceof LocalDate date) {
      return Math.abs(number) > IMPLAUSIBLE_EPOCH_DAYS
              && isWithinTenPercent(number, (double) date.toEpochDay())
          ? Optional.of("a date as too large a number, where ISO 8601 or days are expected,")
          : Optional.empty();
    }
    double seconds = toEpochSeconds(time);
    if (Math.abs(number) >= IMPLAUSIBLE_EPOCH_SECONDS && isWithinTenPercent(number, seconds)) {
      return Optional.of(
          "a time as a number of milliseconds, where ISO 8601 or seconds are expected,");
    }
    if (isThisCenturyInNonMillis(number) && isWithinTenPercent(number, seconds * 1e3)) {
      return Optional.of(
          "a time as a number of another unit, where ISO 8601 or milliseconds are expected,");
    }
    return Optional.empty();
  }

  private static boolean isThisCenturyInNonMillis(double number) {
    return (isInPresentCentury(number) && number % QUARTER_HOUR_MILLIS != 0)
        || isInPresentCentury(number / 1e6)
        || isInPresentCentury(number / 1e9);
  }

  private static boolean isInPresentCentury(double seconds) {
    return seconds >= YEAR_2001_EPOCH_SECONDS && seconds < YEAR_2100_EPOCH_SECONDS;
  }

  private static boolean isWithinTenPercent(double number, double reference) {
    return Math.abs(number / reference - 1) < 0.1;
  }

  @SuppressWarnings("JavaUtilDate") // the type is the user's choice
  private static double toEpochSeconds(@Nullable Object time) {
    if (time instanceof Date date) {
      return date.getTime() / 1e3;
    }
    if (time instanceof Calendar calendar) {
      return calendar.getTimeInMillis() / 1e3;
    }
    return time instanceof TemporalAccessor instant
        ? (double) instant.getLong(ChronoField.INSTANT_SECONDS)
        : Double.NaN;
  }
}
