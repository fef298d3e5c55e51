// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.LaneNumber;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.Stamp;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.message.Watermark;
import java.net.URLDecoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The positions of the values in a stamp: each span packs a start and an end index into one number,
 * or 0 for a missing field. If a field is repeated, the last one counts. A value is only copied
 * when it is needed, because every received message has a stamp.
 */
public final class StampParser {
  /** The most digits that always fit into a long. */
  private static final int MAX_SAFE_DIGITS = 18;

  /**
   * The highest sequence number that is accepted for a lane or a key. No producer gets that far,
   * and consumers can add to it without an overflow.
   */
  private static final long MAX_SEQUENCE = 1L << 62;

  private final String text;
  private long idSpan;
  private long sourceSpan;
  private long epochSpan;
  private long keySequenceSpan;
  private long keyVoidedCountSpan;
  private long keyVoidedRangeSpan;
  private long laneSpan;
  private long laneSequenceSpan;
  private long unsettledCountSpan;
  private long laneVoidedRangesSpan;
  private long firstLaneSequenceSpan;
  private long previousEpochSpan;
  private long digestSpan;
  private long writtenAtSpan;
  private long firstSourceSpan;
  private long watermarkIntervalSpan;
  private boolean firstOfKey;
  private boolean isFinalWatermark;

  private StampParser(String text) {
    this.text = text;
  }

  /** Finds the fields of a text from this index on. */
  public static StampParser of(String text, int start) {
    StampParser fields = new StampParser(text);
    int from = start;
    for (int to = text.indexOf(';', from); to >= 0; to = text.indexOf(';', from)) {
      fields.recordFieldSpan(from, to);
      from = to + 1;
    }
    fields.recordFieldSpan(from, text.length());
    return fields;
  }

  /**
   * Records where the value of one field lies in the stamp's text. A field without a value counts
   * as empty; all known field names have one letter.
   */
  private void recordFieldSpan(int from, int to) {
    int equals = from + 1;
    if (equals > to || (equals < to && text.charAt(equals) != '=')) {
      return;
    }
    long place = (long) Math.min(equals + 1, to) << 32 | to;
    switch (text.charAt(from)) {
      case 'i' -> idSpan = place;
      case 's' -> sourceSpan = place;
      case 'e' -> epochSpan = place;
      case 'k' -> keySequenceSpan = place;
      case 'v' -> keyVoidedCountSpan = place;
      case 'w' -> keyVoidedRangeSpan = place;
      case 'l' -> laneSpan = place;
      case 'n' -> laneSequenceSpan = place;
      case 'u' -> unsettledCountSpan = place;
      case 'x' -> laneVoidedRangesSpan = place;
      case 'o' -> firstLaneSequenceSpan = place;
      case 'p' -> previousEpochSpan = place;
      case 'd' -> digestSpan = place;
      case 'a' -> writtenAtSpan = place;
      case 'b' -> firstSourceSpan = place;
      case 't' -> watermarkIntervalSpan = place;
      case 'f' -> firstOfKey = true;
      case 'c' -> isFinalWatermark = true;
      default -> {} // a field of a later version is skipped
    }
  }

  /**
   * The stamp that the fields describe, if any.
   *
   * @throws IllegalArgumentException if a value is invalid for its field
   */
  public Optional<Stamp> toStamp() {
    if (idSpan == 0 || sourceSpan == 0 || epochSpan == 0) {
      return Optional.empty();
    }
    long began = parseEpoch();
    long crc =
        digestSpan == 0 ? Stamp.NO_DIGEST : parseNumber(startOf(digestSpan), endOf(digestSpan));
    return Optional.of(
        new Stamp(
            percentDecode(textOf(idSpan)),
            percentDecode(textOf(sourceSpan)),
            began,
            parseKeyNumber(),
            parseLaneNumber(),
            crc));
  }

  /**
   * The watermark that the fields describe, if any.
   *
   * @throws IllegalArgumentException if a value is invalid for its field
   */
  public Optional<Watermark> toWatermark() {
    LaneNumber number = parseLaneNumber();
    if (sourceSpan == 0 || epochSpan == 0 || watermarkIntervalSpan == 0 || number == null) {
      return Optional.empty();
    }
    long millis = parseNumber(startOf(watermarkIntervalSpan), endOf(watermarkIntervalSpan));
    String name = percentDecode(textOf(sourceSpan));
    return Optional.of(
        new Watermark(
            name, parseEpoch(), number, parseOrZero(writtenAtSpan), millis, isFinalWatermark));
  }

  /**
   * The append that the fields of a stamp name, if any.
   *
   * @throws IllegalArgumentException if a value is invalid for its field
   */
  public Optional<AppendOrigin> toAppendOrigin() {
    if (writtenAtSpan == 0) {
      return Optional.empty();
    }
    String source = percentDecode(textOf(firstSourceSpan == 0 ? sourceSpan : firstSourceSpan));
    return Optional.of(new AppendOrigin(source, parseOrZero(writtenAtSpan)));
  }

  private long parseEpoch() {
    return Long.parseLong(text, startOf(epochSpan), endOf(epochSpan), 16);
  }

  /** Returns null unless the stamp has both the lane and the number in that lane. */
  private @Nullable LaneNumber parseLaneNumber() {
    if (laneSpan == 0 || laneSequenceSpan == 0) {
      return null;
    }
    long of = parseNumber(startOf(laneSpan), endOf(laneSpan));
    if (of > Integer.MAX_VALUE) {
      throw new IllegalArgumentException("no lane");
    }
    long number = parseSequence(laneSequenceSpan);
    long before =
        previousEpochSpan == 0
            ? LaneNumber.NOT_KNOWN
            : Long.parseLong(text, startOf(previousEpochSpan), endOf(previousEpochSpan), 16);
    long first = parseOrZero(firstLaneSequenceSpan);
    // The previous epoch has a meaning only at the beginning of a sequence, and is written only
    // there.
    return new LaneNumber(
        (int) of,
        number,
        parseOrZero(unsettledCountSpan),
        parseVoidedRanges(),
        first,
        first == 0 ? LaneNumber.NOT_KNOWN : before);
  }

  private long parseSequence(long span) {
    long number = parseNumber(startOf(span), endOf(span));
    if (number > MAX_SEQUENCE) {
      throw new IllegalArgumentException("no sequence number");
    }
    return number;
  }

  private long parseOrZero(long span) {
    return span == 0 ? 0 : parseNumber(startOf(span), endOf(span));
  }

  private List<Range> parseVoidedRanges() {
    if (laneVoidedRangesSpan == 0) {
      return List.of();
    }
    List<Range> ranges = new ArrayList<>(2);
    int from = startOf(laneVoidedRangesSpan);
    while (from <= endOf(laneVoidedRangesSpan) && ranges.size() <= LaneNumber.MAX_VOIDED) {
      int comma = text.indexOf(',', from);
      int to =
          comma < 0 || comma > endOf(laneVoidedRangesSpan) ? endOf(laneVoidedRangesSpan) : comma;
      int dash = indexOfDash(from, to);
      ranges.add(new Range(parseNumber(from, dash), parseNumber(dash + 1, to)));
      from = to + 1;
    }
    return ranges;
  }

  private @Nullable KeyNumber parseKeyNumber() {
    if (keySequenceSpan == 0) {
      return null;
    }
    long number = parseSequence(keySequenceSpan);
    if (keyVoidedRangeSpan == 0) {
      long count =
          keyVoidedCountSpan == 0
              ? 0
              : parseNumber(startOf(keyVoidedCountSpan), endOf(keyVoidedCountSpan));
      return new KeyNumber(number, count, firstOfKey);
    }
    int dash = indexOfDash(startOf(keyVoidedRangeSpan), endOf(keyVoidedRangeSpan));
    long from = parseNumber(startOf(keyVoidedRangeSpan), dash);
    long to = parseNumber(dash + 1, endOf(keyVoidedRangeSpan));
    return new KeyNumber(number, to - from + 1, to, firstOfKey);
  }

  private int indexOfDash(int from, int to) {
    int dash = text.indexOf('-', from + 1);
    if (dash < 0 || dash >= to) {
      throw new IllegalArgumentException("no range");
    }
    return dash;
  }

  /** Parses plain digits without the JDK for speed, because each stamp has four numbers. */
  private long parseNumber(int from, int to) {
    long number = 0;
    for (int i = from; i < to; i++) {
      int digit = text.charAt(i) - '0';
      if (digit < 0 || digit > 9 || to - from > MAX_SAFE_DIGITS) {
        return Long.parseLong(text, from, to, 10);
      }
      number = number * 10 + digit;
    }
    if (from == to) {
      throw new IllegalArgumentException("no number");
    }
    return number;
  }

  private String textOf(long span) {
    return text.substring(startOf(span), endOf(span));
  }

  private static int startOf(long span) {
    return (int) (span >>> 32);
  }

  private static int endOf(long span) {
    return (int) span;
  }

  static String percentDecode(String text) {
    return text.indexOf('%') < 0 ? text : URLDecoder.decode(text.replace("+", "%2B"), UTF_8);
  }
}
