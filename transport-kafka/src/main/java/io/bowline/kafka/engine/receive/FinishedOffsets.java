// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;

/**
 * The finished offsets of a partition beyond its committed one, as a commit's metadata lists them.
 * The format is in {@code docs/internals/wire-format.md}. Immutable.
 */
final class FinishedOffsets {
  static final FinishedOffsets NONE = new FinishedOffsets(0, new long[0]);

  private static final String MARKER = ";finished=";

  /** The digits are limited, so that no sum overflows. */
  private static final Pattern LIST =
      Pattern.compile(MARKER + "(\\d{1,18}):(\\d{1,9}):(\\d{1,12}+(?:,\\d{1,12}+)++)\\.");

  private final int leaderEpoch;

  /** For each range its first offset and the one after its last, strictly ascending. */
  private final long[] bounds;

  private FinishedOffsets(int leaderEpoch, long[] bounds) {
    this.leaderEpoch = leaderEpoch;
    this.bounds = bounds;
  }

  /** The part of a commit's metadata that precedes its list. */
  static String withoutList(String metadata) {
    int at = metadata.indexOf(MARKER);
    return at < 0 ? metadata : metadata.substring(0, at);
  }

  /** The list in a commit's metadata; empty if it has none. */
  static String listOf(OffsetAndMetadata commit) {
    return commit.metadata().substring(withoutList(commit.metadata()).length());
  }

  /** Reads a commit's list; {@link #NONE} if it is invalid, or was made for another offset. */
  static FinishedOffsets read(OffsetAndMetadata commit) {
    Matcher list = LIST.matcher(listOf(commit));
    if (!list.matches() || Long.parseLong(list.group(1)) != commit.offset()) {
      return NONE;
    }
    String[] lengths = list.group(3).split(",", -1);
    long[] bounds = new long[lengths.length];
    long offset = commit.offset();
    for (int i = 0; i < bounds.length; i++) {
      long length = Long.parseLong(lengths[i]);
      if (length == 0 && i > 0) {
        return NONE;
      }
      offset += length;
      bounds[i] = offset;
    }
    return bounds.length % 2 == 0
        ? new FinishedOffsets(Integer.parseInt(list.group(2)), bounds)
        : NONE;
  }

  /** No finished record has a higher leader epoch than this. */
  int leaderEpoch() {
    return leaderEpoch;
  }

  /** The offset after the last finished one; 0 if there is none. */
  long end() {
    return bounds.length == 0 ? 0 : bounds[bounds.length - 1];
  }

  boolean contains(long offset) {
    return offset < end() && countBoundsUpTo(offset) % 2 == 1;
  }

  /** Those of these offsets that are lower than the given one. */
  FinishedOffsets below(long offset) {
    if (offset >= end()) {
      return this;
    }
    int count = countBoundsUpTo(offset - 1);
    long[] kept = Arrays.copyOf(bounds, count + count % 2);
    if (count % 2 == 1) {
      kept[count] = offset;
    }
    return new FinishedOffsets(leaderEpoch, kept);
  }

  private int countBoundsUpTo(long offset) {
    int at = Arrays.binarySearch(bounds, offset);
    return at >= 0 ? at + 1 : -at - 1;
  }

  /** Adds those of these offsets that are not lower than the given one to a list. */
  void addTo(ListWriter list, long lowestOffset) {
    for (int i = 0; i < bounds.length; i += 2) {
      list.add(Math.max(lowestOffset, bounds[i]), bounds[i + 1]);
    }
  }

  /**
   * Writes a list of as many of the lowest ranges as fit. So a message that is repeated for lack of
   * room is followed by all later ones of its key.
   */
  static final class ListWriter {
    private final StringBuilder text = new StringBuilder(MARKER);
    private final int headLength;
    private final int maxChars;
    private long writtenEnd;
    private long rangeStart;
    private long rangeEnd;
    private boolean full;

    ListWriter(long committedOffset, int leaderEpoch, int maxChars) {
      text.append(committedOffset).append(':').append(leaderEpoch).append(':');
      this.headLength = text.length();
      this.maxChars = maxChars;
      writtenEnd = committedOffset;
      rangeStart = committedOffset;
      rangeEnd = committedOffset;
    }

    /** Adds the offsets from {@code start} and before {@code end}, which follow all others. */
    void add(long start, long end) {
      if (start < end) {
        if (start > rangeEnd) {
          writeRange();
          rangeStart = start;
        }
        rangeEnd = end;
      }
    }

    boolean isFull() {
      return full;
    }

    private void writeRange() {
      if (full || rangeStart == rangeEnd) {
        return;
      }
      int before = text.length();
      text.append(rangeStart - writtenEnd).append(',').append(rangeEnd - rangeStart).append(',');
      writtenEnd = rangeEnd;
      full = text.length() > maxChars;
      if (full) {
        text.setLength(before);
      }
    }

    /** Ends the list, and returns it; empty if it has no range. */
    String finish() {
      writeRange();
      return text.length() == headLength ? "" : text.substring(0, text.length() - 1) + ".";
    }
  }
}
