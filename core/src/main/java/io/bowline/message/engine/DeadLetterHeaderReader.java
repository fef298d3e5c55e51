// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.Optional;

/**
 * Reads the headers of a dead letter. The form of times that Bowline writes is read directly, since
 * {@link Instant#parse} took a fifth of the time of a summary. Pure.
 */
public final class DeadLetterHeaderReader {
  /**
   * The form of the times that Bowline writes, in which a 0 stands for any digit. The fraction may
   * be shorter or absent, and a Z follows.
   */
  private static final String TIME_TEMPLATE = "0000-00-00T00:00:00.000000000";

  private static final int DECIMAL_POINT_INDEX = TIME_TEMPLATE.indexOf('.');

  private DeadLetterHeaderReader() {}

  /** How often a message was replayed; an unreadable count is treated as missing. */
  public static int replayCount(Received letter) {
    try {
      String count = letter.headers().getOrDefault(DeadLetterHeaders.REPLAYS, "0");
      return Math.max(0, Integer.parseInt(count));
    } catch (NumberFormatException _) {
      return 0;
    }
  }

  /** When the message was dead-lettered; empty if another client wrote no such time. */
  public static Optional<Instant> deadLetteredAt(Received letter) {
    return Optional.ofNullable(letter.headers().get(DeadLetterHeaders.AT))
        .flatMap(DeadLetterHeaderReader::parseTime);
  }

  static Optional<Instant> parseTime(String text) {
    try {
      return Optional.of(
          matchesTimeTemplate(text) ? parseTimeByTemplate(text) : Instant.parse(text));
    } catch (DateTimeException _) {
      return Optional.empty();
    }
  }

  private static boolean matchesTimeTemplate(String text) {
    int end = text.length() - 1;
    if (end < DECIMAL_POINT_INDEX || end > TIME_TEMPLATE.length() || text.charAt(end) != 'Z') {
      return false;
    }
    for (int at = 0; at < end; at++) {
      char c = text.charAt(at);
      if ((c >= '0' && c <= '9' ? '0' : c) != TIME_TEMPLATE.charAt(at)) {
        return false;
      }
    }
    // ISO 8601 allows hour 24 and second 60.
    return parseDigits(text, 11, 13) < 24 && parseDigits(text, 17, 19) < 60;
  }

  private static Instant parseTimeByTemplate(String text) {
    return LocalDateTime.of(
            parseDigits(text, 0, 4),
            parseDigits(text, 5, 7),
            parseDigits(text, 8, 10),
            parseDigits(text, 11, 13),
            parseDigits(text, 14, 16),
            parseDigits(text, 17, 19),
            parseDigits(text, DECIMAL_POINT_INDEX + 1, TIME_TEMPLATE.length()))
        .toInstant(ZoneOffset.UTC);
  }

  /** Parses the digits in a range of a time's text. Positions from the final Z on count as 0. */
  private static int parseDigits(String text, int from, int to) {
    int number = 0;
    for (int at = from; at < to; at++) {
      number = number * 10 + (at < text.length() - 1 ? text.charAt(at) - '0' : 0);
    }
    return number;
  }
}
