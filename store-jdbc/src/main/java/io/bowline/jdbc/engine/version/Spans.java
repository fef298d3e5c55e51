// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.version;

import java.time.Duration;
import java.util.StringJoiner;

/** Formats lengths of time for error messages. Pure. */
public final class Spans {
  private Spans() {}

  /** Such as {@code 15 d} or {@code 1 h 30 min}, for at least 1 ms. */
  public static String words(Duration span) {
    StringJoiner words = new StringJoiner(" ");
    add(words, span.toDays(), "d");
    add(words, span.toHoursPart(), "h");
    add(words, span.toMinutesPart(), "min");
    add(words, span.toSecondsPart(), "s");
    add(words, span.toMillisPart(), "ms");
    return words.toString();
  }

  private static void add(StringJoiner words, long count, String unit) {
    if (count > 0) {
      words.add(count + " " + unit);
    }
  }
}
