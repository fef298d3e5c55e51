// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.text;

import io.bowline.engine.Durations;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import picocli.CommandLine.TypeConversionException;

/** Parses and formats durations. */
public final class Spans {
  /** The longest duration: 100 years, of which two still fit into a long of nanoseconds. */
  private static final Duration LONGEST = Duration.ofDays(36_500);

  private static final Pattern PART =
      Pattern.compile(
          "(?i)([0-9]{1,9}) *(ms|s(?:ec(?:ond)?s?)?|m(?:in(?:ute)?s?)?|h(?:ours?)?|d(?:ays?)?) *");

  /** Up to one part for each unit. {@code 2M} is left out, since it may be meant as months. */
  private static final Pattern SUM = Pattern.compile("(?![0-9]+ *M$)(?:" + PART + "){1,5}");

  private Spans() {}

  /** Reads a duration above zero with its units, such as {@code 2h} or {@code 1h 30m}. */
  public static Optional<Duration> read(String typed) {
    String text = typed.strip();
    if (!SUM.matcher(text).matches()) {
      return Optional.empty();
    }
    return PART.matcher(text)
        .results()
        .flatMap(part -> Durations.parse(part.group(1) + shortUnit(part.group(2))).stream())
        .reduce(Duration::plus);
  }

  private static String shortUnit(String typed) {
    String unit = typed.toLowerCase(Locale.ROOT);
    return unit.equals("ms") ? unit : unit.substring(0, 1);
  }

  /**
   * Parses a duration as {@link #read} does, and a bare number as seconds. A duration of more than
   * 100 years means "for ever", and counts as 100 years.
   */
  public static Duration parse(String text) {
    return read(text.strip().replaceFirst("^[0-9]+$", "$0s"))
        .map(span -> Durations.min(span, LONGEST))
        .orElseThrow(() ->
            new TypeConversionException(
                "'" + text + "' is not a duration: write it like 500ms, 10s, 5m or 2h"));
  }

  /** Formats a duration in its two largest units: {@code 2h 5m}. */
  public static String shown(Duration span) {
    if (span.toDays() > 0) {
      return span.toDays() + "d " + span.toHoursPart() + "h";
    }
    if (span.toHours() > 0) {
      return span.toHours() + "h " + span.toMinutesPart() + "m";
    }
    return span.toMinutes() > 0
        ? span.toMinutes() + "m " + span.toSecondsPart() + "s"
        : span.toSeconds() + "s";
  }

  /** Converts a duration to seconds, for JSON. */
  public static double seconds(Duration span) {
    return span.toMillis() / 1_000.0;
  }
}
