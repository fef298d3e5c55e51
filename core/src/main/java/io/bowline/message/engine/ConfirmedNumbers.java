// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.message.LaneNumber.Range;
import java.util.List;

/**
 * The highest numbers that the broker has confirmed to one run of a relay in one lane.
 *
 * @param ranges ascending, and not empty. A number between two of them may never have been stored
 * @param beganAt when the lane's first number was confirmed, or else when the run began
 * @param readAt when the relay read these numbers, so that higher ones were confirmed later; 0 if
 *     that is unknown. Times are milliseconds since 1970 by the sender's clocks
 */
public record ConfirmedNumbers(
    String source, long epoch, int lane, List<Range> ranges, long beganAt, long readAt) {
  /** The most ranges of one lane. */
  public static final int MAX_RANGES = 4;

  private static final int MAX_LANE = 1_023;
  private static final long MAX_NUMBER = 1L << 62;

  /** How many random bits follow the time in an epoch. */
  private static final int RANDOM_EPOCH_BITS = 20;

  public ConfirmedNumbers {
    ranges =
        NumberRangeSet.of(ranges.stream().filter(one -> one.to() <= MAX_NUMBER).toList()).ranges();
    ranges = List.copyOf(ranges.subList(Math.max(0, ranges.size() - MAX_RANGES), ranges.size()));
    beganAt = Math.max(beganAt, startOfRun(epoch));
    if (source.isBlank() || epoch < 0 || lane < 0 || lane > MAX_LANE || ranges.isEmpty()) {
      throw new IllegalArgumentException(
          "A watermark needs a source, an epoch, a lane and numbers");
    }
  }

  public ConfirmedNumbers(String source, long epoch, int lane, List<Range> ranges) {
    this(source, epoch, lane, ranges, 0, 0);
  }

  public long highest() {
    return ranges.getLast().to();
  }

  /** When a run began, in milliseconds since 1970 by the sender's clock. */
  public static long startOfRun(long epoch) {
    return epoch >>> RANDOM_EPOCH_BITS;
  }
}
