// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.time.Duration;
import java.util.StringJoiner;

/** Durations for logs and errors. */
public final class DurationText {
  private DurationText() {}

  /** Returns a text such as {@code 1 h 5 min 2.500 s}. */
  public static String words(Duration span) {
    StringJoiner words = new StringJoiner(" ");
    add(words, span.toDays(), "d");
    add(words, span.toHoursPart(), "h");
    add(words, span.toMinutesPart(), "min");
    if (words.length() == 0 || span.toSecondsPart() > 0 || span.toMillisPart() > 0) {
      String millis = span.toMillisPart() == 0 ? "" : ".%03d".formatted(span.toMillisPart());
      words.add(span.toSecondsPart() + millis + " s");
    }
    return words.toString();
  }

  private static void add(StringJoiner words, long count, String unit) {
    if (count > 0) {
      words.add(count + " " + unit);
    }
  }
}
