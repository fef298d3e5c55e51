// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Durations as text: in settings, logs and errors. Thread-safe. */
public final class Durations {
  private static final Pattern DURATION_PATTERN = Pattern.compile("([0-9]{1,9})(ms|s|m|h|d)");

  private Durations() {}

  /**
   * Parses {@code 500ms}, {@code 10s}, {@code 5m}, {@code 2h} or {@code 1d}.
   *
   * @return empty if the text has another form, or the duration is zero
   */
  public static Optional<Duration> parse(String text) {
    Matcher parts = DURATION_PATTERN.matcher(text);
    if (!parts.matches()) {
      return Optional.empty();
    }
    ChronoUnit unit =
        switch (parts.group(2)) {
          case "ms" -> ChronoUnit.MILLIS;
          case "s" -> ChronoUnit.SECONDS;
          case "m" -> ChronoUnit.MINUTES;
          case "h" -> ChronoUnit.HOURS;
          default -> ChronoUnit.DAYS;
        };
    long amount = Long.parseLong(parts.group(1));
    return amount == 0 ? Optional.empty() : Optional.of(Duration.of(amount, unit));
  }

  /** Returns a text such as {@code 1 h 5 min 2.500 s}. */
  public static String format(Duration span) {
    StringJoiner words = new StringJoiner(" ");
    addUnlessZero(words, span.toDays(), "d");
    addUnlessZero(words, span.toHoursPart(), "h");
    addUnlessZero(words, span.toMinutesPart(), "min");
    if (words.length() == 0 || span.toSecondsPart() > 0 || span.toMillisPart() > 0) {
      String millis = span.toMillisPart() == 0 ? "" : ".%03d".formatted(span.toMillisPart());
      words.add(span.toSecondsPart() + millis + " s");
    }
    return words.toString();
  }

  private static void addUnlessZero(StringJoiner words, long count, String unit) {
    if (count > 0) {
      words.add(count + " " + unit);
    }
  }

  /**
   * Checks and returns a duration that is stored as whole milliseconds.
   *
   * @throws IllegalArgumentException if it is shorter than 1 ms
   */
  public static Duration requireAtLeastOneMilli(String settingName, Duration value) {
    if (value.toMillis() < 1) {
      throw new IllegalArgumentException(
          "A " + settingName + " is at least 1 ms, but it was " + value);
    }
    return value;
  }

  /** The shorter of two durations. */
  public static Duration min(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }
}
