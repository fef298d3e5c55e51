// SPDX-License-Identifier: Apache-2.0
package io.bowline.message;

import io.bowline.engine.Names;
import io.bowline.message.engine.StampCodec;
import io.bowline.message.engine.StampParser;
import java.util.Optional;

/**
 * A record that a producer writes into a lane, if it is configured to: it says how far the lane is
 * settled, so that the loss of the last messages is detected without a later one. It is the header
 * {@value #HEADER} on a record without key and body, and no handler receives it.
 *
 * @param source the stable name of the producer
 * @param epoch the producer instance
 * @param lane what the next message of the lane would say, with the number that this message will
 *     still get
 * @param at when it was written, by the producer's clock, in milliseconds since 1970
 * @param withinMillis another watermark follows within this many milliseconds, unless this is the
 *     last
 * @param last whether the producer was closed
 */
public record Watermark(
    String source, long epoch, LaneNumber lane, long at, long withinMillis, boolean last) {

  /** The header's name, the same on every broker. */
  public static final String HEADER = "bowline-watermark";

  /**
   * Validates the components of the watermark.
   *
   * @throws IllegalArgumentException if the source is blank, the epoch or the moment is negative,
   *     or the time is not at least 1 ms
   */
  public Watermark {
    Names.required("source", source);
    if (epoch < 0 || at < 0 || withinMillis < 1) {
      throw new IllegalArgumentException(
          "0 <= epoch, 0 <= at and 1 <= within must hold, but epoch="
              + epoch
              + " at="
              + at
              + " within="
              + withinMillis);
    }
  }

  /** The header's value. */
  public String text() {
    return StampCodec.formatWatermark(this);
  }

  /** Reads a header's value; empty if this version cannot read it. */
  public static Optional<Watermark> read(String value) {
    return StampCodec.parseFields(value, StampParser::toWatermark);
  }

  /**
   * Whether a message is a watermark, readable or not. One with a key or a body is not: a program
   * has copied the header to it.
   */
  public static boolean is(Received message) {
    return message.stamp().isEmpty()
        && message.headers().containsKey(HEADER)
        && message.key().isEmpty()
        && message.body().length == 0;
  }

  /** The watermark of a received message; empty if this version cannot read it. */
  public static Optional<Watermark> in(Received message) {
    String value = message.headers().get(HEADER);
    return value == null ? Optional.empty() : read(value);
  }
}
