// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.text.TypedTime;
import io.bowline.engine.LogSafeText;
import java.time.DateTimeException;
import java.time.Instant;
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
    Instant first = since == null ? null : TypedTime.parse(since, in, now).instant();
    Instant end = until == null ? null : TypedTime.parse(until, in, now).instant();
    TimeRange range = new TimeRange(first, end, in);
    if (first != null && end != null && !first.isBefore(end)) {
      throw new IllegalArgumentException(
          "The range %s is empty: give an end after its start".formatted(range.describe()));
    }
    return range;
  }

  private static ZoneId parseZone(String text) {
    try {
      return TypedTime.parseZone(text);
    } catch (DateTimeException unknown) {
      throw new IllegalArgumentException(
          "'%s' is not a time zone: write it like Europe/Berlin, UTC or +01:00"
              .formatted(LogSafeText.truncateAndEscape(text, MAX_QUOTED_CHARS)),
          unknown);
    }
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
