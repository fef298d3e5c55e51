// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.bowline.engine.PercentEncoder;
import io.bowline.message.LaneNumber;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.Stamp;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.message.Watermark;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The stamp as the text of one header, described for other languages in {@code
 * docs/internals/wire-format.md}.
 *
 * <pre>1;i=018f2b7c-…;s=trade-service;e=19aa3c5e8d01f2;k=17;l=3;n=40961;d=3632233996</pre>
 *
 * The leading number is the version; a reader refuses versions it does not know and skips fields it
 * does not know.
 */
public final class StampCodec {
  /** The header's name, the same on every broker. */
  public static final String HEADER = "bowline-stamp";

  private static final String VERSION = "1";
  private static final String STAMP_PREFIX = VERSION + ";i=";

  /** The characters that are written as they are. */
  private static final boolean[] UNESCAPED_CHARS = new boolean[128];

  static {
    String plain = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-._";
    plain.chars().forEach(c -> UNESCAPED_CHARS[c] = true);
  }

  private StampCodec() {}

  /** The header's value for this stamp. */
  public static String write(Stamp stamp) {
    return writer(stamp.source(), stamp.epoch())
        .write(stamp.id(), stamp.number(), stamp.lane(), stamp.digest());
  }

  public static String formatWatermark(Watermark watermark) {
    return VERSION
        + new Writer(new Stamp("any", watermark.source(), watermark.epoch(), null))
            .sourceAndEpochFields
        + Writer.formatLaneFields(watermark.lane())
        + ";a="
        + watermark.at()
        + ";t="
        + watermark.withinMillis()
        + (watermark.last() ? ";c" : "");
  }

  /**
   * Creates a writer for the stamps of one producer, which formats their common fields only once.
   */
  public static Writer writer(String source, long epoch) {
    return new Writer(new Stamp("any", source, epoch, null));
  }

  /** Writes the stamps of one producer. Immutable and thread-safe. */
  public static final class Writer {
    private final String sourceAndEpochFields;

    private Writer(Stamp template) {
      sourceAndEpochFields =
          ";s=" + percentEncode(template.source()) + ";e=" + Long.toHexString(template.epoch());
    }

    /**
     * The header's value of one message: {@link StampCodec#write} without its intermediate steps.
     *
     * @param number the message's number, or null if it has no key
     * @param lane its number in the chain of its lane, or null if it has none
     * @param digest that of its body, or {@link Stamp#NO_DIGEST}
     */
    public String write(
        String id, @Nullable KeyNumber number, @Nullable LaneNumber lane, long digest) {
      return new String(write(new StampText(), id, number, lane, digest, null), US_ASCII);
    }

    /**
     * Writes a stamp as ASCII bytes.
     *
     * @param buffer where it is put together; for one thread at a time
     */
    public byte[] write(
        StampText buffer,
        String id,
        @Nullable KeyNumber number,
        @Nullable LaneNumber lane,
        long digest,
        @Nullable AppendOrigin origin) {
      buffer.reset().add(STAMP_PREFIX).add(percentEncode(id)).add(sourceAndEpochFields);
      if (number != null) {
        buffer.add(";k=").add(number.sequence()).add(formatOptionalFields(number));
      }
      if (lane != null) {
        buffer.add(";l=").add(lane.lane()).add(";n=").add(lane.sequence());
        if (lane.opens() != 0 || !lane.voided().isEmpty()) {
          buffer.add(formatOptionalFields(lane));
        } else if (lane.open() != 0) {
          buffer.add(";u=").add(lane.open());
        }
      }
      if (digest != Stamp.NO_DIGEST) {
        buffer.add(";d=").add(digest);
      }
      if (origin != null) {
        buffer.add(";a=").add(origin.appendedAtMillis());
        if (!origin.source().isEmpty()) {
          buffer.add(";b=").add(percentEncode(origin.source()));
        }
      }
      return buffer.toByteArray();
    }

    private static String formatLaneFields(@Nullable LaneNumber lane) {
      return lane == null
          ? ""
          : ";l=" + lane.lane() + ";n=" + lane.sequence() + formatOptionalFields(lane);
    }

    private static String formatOptionalFields(LaneNumber lane) {
      String open = lane.open() == 0 ? "" : ";u=" + lane.open();
      if (lane.opens() == 0 && lane.voided().isEmpty()) {
        return open;
      }
      StringBuilder text = new StringBuilder(open);
      String before = ";x=";
      for (Range range : lane.voided()) {
        text.append(before).append(range.from()).append('-').append(range.to());
        before = ",";
      }
      if (lane.opens() > 0) {
        text.append(";o=").append(lane.opens());
      }
      if (lane.previousEpoch() != LaneNumber.NOT_KNOWN) {
        text.append(";p=").append(Long.toHexString(lane.previousEpoch()));
      }
      return text.toString();
    }

    private static String formatOptionalFields(KeyNumber number) {
      if (number.voided() == 0) {
        return number.first() ? ";f" : "";
      }
      String voided = "";
      if (number.voided() > 0 && number.lastVoided() == number.sequence() - 1) {
        voided = ";v=" + number.voided();
      } else if (number.voided() > 0) {
        voided = ";w=" + number.firstVoided() + '-' + number.lastVoided();
      }
      return number.first() ? voided + ";f" : voided;
    }
  }

  /** The stamp in a header's value; empty if the value is not a stamp this version can read. */
  public static Optional<Stamp> read(String value) {
    return parseFields(value, StampParser::toStamp);
  }

  /**
   * Parses the fields of a stamp or watermark header and passes them to the converter; empty if
   * this version cannot read them.
   */
  public static <T> Optional<T> parseFields(
      String value, Function<StampParser, Optional<T>> converter) {
    if (!value.startsWith(VERSION + ";")) {
      return Optional.empty();
    }
    try {
      return converter.apply(StampParser.of(value, VERSION.length() + 1));
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  private static String percentEncode(String text) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c >= UNESCAPED_CHARS.length || !UNESCAPED_CHARS[c]) {
        return PercentEncoder.encode(text);
      }
    }
    return text;
  }
}
