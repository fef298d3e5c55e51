// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.text;

import io.bowline.engine.Durations;
import java.time.Duration;
import picocli.CommandLine.TypeConversionException;

/** Parses and formats durations. */
public final class Spans {
  /** The longest duration: 100 years, of which two still fit into a long of nanoseconds. */
  private static final Duration LONGEST = Duration.ofDays(36_500);

  private Spans() {}

  /**
   * Parses {@code 500ms}, {@code 10s} or {@code 10}, {@code 5m}, {@code 2h} or {@code 1d}; above
   * zero. A duration of more than 100 years means "for ever", and counts as 100 years.
   */
  public static Duration parse(String text) {
    return Durations.parse(text.strip().replaceFirst("^[0-9]+$", "$0s"))
        .map(span -> Durations.min(span, LONGEST))
        .orElseThrow(
            () ->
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
