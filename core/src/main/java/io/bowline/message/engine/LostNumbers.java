// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Consecutive numbers of one run of a producer in one lane. Their text is {@code EPOCH:LANE:FROM}
 * or {@code EPOCH:LANE:FROM-TO}, with the epoch in hexadecimal.
 */
public record LostNumbers(long epoch, int lane, long from, long to) {
  private static final Pattern TEXT =
      Pattern.compile("([0-7]?\\p{XDigit}{1,15}):(\\d{1,9}):([1-9]\\d{0,17})(?:-(\\d{1,18}))?");

  /** Empty if the text has another form. */
  public static Optional<LostNumbers> parse(String text) {
    Matcher parts = TEXT.matcher(text);
    if (!parts.matches()) {
      return Optional.empty();
    }
    long from = Long.parseLong(parts.group(3));
    long to = parts.group(4) == null ? from : Long.parseLong(parts.group(4));
    return Optional.of(
            new LostNumbers(
                Long.parseLong(parts.group(1), 16), Integer.parseInt(parts.group(2)), from, to))
        .filter(_ -> from <= to);
  }

  /** Other numbers of the same run and lane. */
  public LostNumbers withRange(long first, long last) {
    return new LostNumbers(epoch, lane, first, last);
  }

  @Override
  public String toString() {
    return Long.toHexString(epoch) + ":" + lane + ":" + from + (to == from ? "" : "-" + to);
  }
}
