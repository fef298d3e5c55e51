// SPDX-License-Identifier: Apache-2.0
package io.bowline.message;

import java.util.List;

/**
 * The number of a message within its lane: 1, 2, 3 … over all messages of one source, epoch, topic
 * and lane, in the order of their first attempts. Losses are detected by it. A flag for retries
 * could not replace {@code open}: only later messages could carry it, so a lane without any would
 * cause a false alarm.
 *
 * @param lane the lane that the producer chose, from 0
 * @param sequence the number, from 1
 * @param open how many numbers directly before this one are not settled: from the first on that had
 *     no outcome when this message was sent. All earlier messages were stored before this one, or
 *     will never be reported as missing
 * @param voided earlier numbers that may never arrive and must not be reported as missing,
 *     ascending; at most {@value #MAX_VOIDED} ranges, nearly always none
 * @param opens the first number of the sequence, until a message with this value was confirmed;
 *     then 0. If it is above 1, the sequence starts anew there, and nothing before it is expected
 * @param previousEpoch the epoch of the previous instance of the source, together with {@code
 *     opens}, if the producer knows it; otherwise {@value #NOT_KNOWN}
 */
public record LaneNumber(
    int lane, long sequence, long open, List<Range> voided, long opens, long previousEpoch) {

  /** The maximum number of voided ranges in the stamp of one message. */
  public static final int MAX_VOIDED = 4;

  /** The previous epoch is unknown. */
  public static final long NOT_KNOWN = -1;

  /** Numbers from the first to the last, both included. */
  public record Range(long from, long to) {

    /**
     * Checks the parts.
     *
     * @throws IllegalArgumentException unless {@code 1 <= from <= to}
     */
    public Range {
      if (from < 1 || from > to) {
        throw new IllegalArgumentException(
            "1 <= from <= to must hold, but from=" + from + " to=" + to);
      }
    }
  }

  /**
   * Checks the parts.
   *
   * @throws IllegalArgumentException if the lane is negative, the number is less than 1, or another
   *     part refers to numbers that are not lower
   */
  public LaneNumber {
    if (lane < 0 || open < 0 || open >= sequence || opens < 0 || opens > sequence) {
      throw new IllegalArgumentException(
          "0 <= lane, 0 <= open < sequence and 0 <= opens <= sequence must hold, but lane="
              + lane
              + " sequence="
              + sequence
              + " open="
              + open
              + " opens="
              + opens);
    }
    if (previousEpoch < NOT_KNOWN) {
      throw new IllegalArgumentException("An epoch is not negative, but was " + previousEpoch);
    }
    if (!voided.isEmpty()) {
      voided = requireAscending(voided, sequence);
    }
  }

  private static List<Range> requireAscending(List<Range> ranges, long sequence) {
    long before = 0;
    for (Range range : ranges) {
      if (range.from <= before || range.to >= sequence || ranges.size() > MAX_VOIDED) {
        throw new IllegalArgumentException(
            "At most "
                + MAX_VOIDED
                + " voided ranges, ascending and below "
                + sequence
                + ", are possible, but they were "
                + ranges);
      }
      before = range.to;
    }
    return List.copyOf(ranges);
  }

  /**
   * Creates a number that declares that the sends of all earlier numbers in the lane have an
   * outcome.
   */
  public static LaneNumber of(int lane, long sequence) {
    return new LaneNumber(lane, sequence, 0, List.of(), 0, NOT_KNOWN);
  }

  /**
   * Returns a copy that declares no earlier number settled or void, so that a consumer infers no
   * gap from it.
   */
  public LaneNumber promisingNothing() {
    return new LaneNumber(lane, sequence, sequence - 1, List.of(), 0, NOT_KNOWN);
  }

  /**
   * The highest number up to which all sends of the lane have an outcome. If such a message does
   * not arrive and was not voided, it is lost.
   */
  public long promised() {
    return sequence - 1 - open;
  }
}
