// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.text.Times;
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

  /**
   * Reads what an operator has typed, of which each part may be null.
   *
   * @param zone by default that of this machine
   * @throws IllegalArgumentException with an example, if a part cannot be read
   */
  public static TimeRange parse(
      @Nullable String since, @Nullable String until, @Nullable String zone, Instant now) {
    ZoneId in = zone == null ? ZoneId.systemDefault() : Times.parseZone(zone);
    Instant first = since == null ? null : Times.parse(since, in, now);
    Instant end = until == null ? null : Times.parse(until, in, now);
    TimeRange range = new TimeRange(first, end, in);
    if (first != null && end != null && !first.isBefore(end)) {
      throw new IllegalArgumentException(
          "The range %s is empty: give an end after its start".formatted(range.describe()));
    }
    return range;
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
