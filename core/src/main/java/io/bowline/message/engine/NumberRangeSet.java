// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.message.LaneNumber.Range;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A set of numbers as ascending, separate ranges. {@link #intersect} and {@link #without} return
 * new sets. Pure; not thread-safe.
 */
public final class NumberRangeSet {
  private static final long[] NO_BOUNDS = {};

  private long[] rangeBounds = NO_BOUNDS; // the first and the last number of each range
  private int boundCount;

  /** The numbers of all these ranges, which may overlap. */
  public static NumberRangeSet of(List<Range> ranges) {
    NumberRangeSet set = new NumberRangeSet();
    ranges.forEach(range -> set.add(range.from(), range.to()));
    return set;
  }

  /** All numbers from the first to the last; none if the first is greater. */
  public static NumberRangeSet between(long first, long last) {
    return of(first > last ? List.of() : List.of(new Range(first, last)));
  }

  /** Returns the numbers that are in both sets. */
  public NumberRangeSet intersect(NumberRangeSet other) {
    return without(without(other));
  }

  /** Returns the numbers of this set that are not in the other. */
  public NumberRangeSet without(NumberRangeSet other) {
    NumberRangeSet rest = of(ranges());
    other.ranges().forEach(range -> rest.remove(range.from(), range.to()));
    return rest;
  }

  /** How many numbers the set contains. */
  public long cardinality() {
    return ranges().stream().mapToLong(range -> range.to() - range.from() + 1).sum();
  }

  public boolean isEmpty() {
    return boundCount == 0;
  }

  public int rangeCount() {
    return boundCount / 2;
  }

  public boolean contains(long number) {
    int at = firstEndingAtOrAfter(number);
    return at < boundCount && rangeBounds[at] <= number;
  }

  /** The index of the first range that does not end before this number. */
  private int firstEndingAtOrAfter(long number) {
    int low = 0;
    int high = boundCount / 2;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (rangeBounds[2 * middle + 1] < number) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return 2 * low;
  }

  public void add(long from, long to) {
    int first = firstEndingAtOrAfter(from - 1);
    int behind = first;
    long begin = from;
    long end = to;
    while (behind < boundCount && rangeBounds[behind] - 1 <= to) {
      begin = Math.min(begin, rangeBounds[behind]);
      end = Math.max(end, rangeBounds[behind + 1]);
      behind += 2;
    }
    replaceBounds(first, behind, begin, end);
  }

  public void remove(long from, long to) {
    int first = firstEndingAtOrAfter(from);
    int behind = first;
    while (behind < boundCount && rangeBounds[behind] <= to) {
      behind += 2;
    }
    if (behind == first) {
      return;
    }
    long begin = rangeBounds[first];
    long end = rangeBounds[behind - 1];
    boolean left = begin < from;
    boolean right = end > to;
    if (left && right) {
      replaceBounds(first, behind, begin, from - 1, to + 1, end);
    } else if (left) {
      replaceBounds(first, behind, begin, from - 1);
    } else if (right) {
      replaceBounds(first, behind, to + 1, end);
    } else {
      replaceBounds(first, behind);
    }
  }

  private void replaceBounds(int fromIndex, int toIndexExclusive, long... replacement) {
    int further = replacement.length - (toIndexExclusive - fromIndex);
    if (boundCount + further > rangeBounds.length) {
      rangeBounds =
          Arrays.copyOf(
              rangeBounds, Math.max(4, Math.max(boundCount + further, 2 * rangeBounds.length)));
    }
    System.arraycopy(
        rangeBounds,
        toIndexExclusive,
        rangeBounds,
        toIndexExclusive + further,
        boundCount - toIndexExclusive);
    System.arraycopy(replacement, 0, rangeBounds, fromIndex, replacement.length);
    boundCount += further;
  }

  /** Removes the lowest range, and returns its last number. */
  public long removeFirstRange() {
    long last = rangeBounds[1];
    replaceBounds(0, 2);
    return last;
  }

  /** The first number of the range with this index, counted from the lowest. */
  public long rangeStart(int index) {
    return rangeBounds[2 * index];
  }

  public void clear() {
    boundCount = 0;
  }

  public List<Range> ranges() {
    return lowestRanges(rangeCount());
  }

  /** The lowest ranges, at most this many. */
  public List<Range> lowestRanges(int maxRanges) {
    int count = Math.min(maxRanges, rangeCount());
    List<Range> ranges = new ArrayList<>(count);
    for (int i = 0; i < 2 * count; i += 2) {
      ranges.add(new Range(rangeBounds[i], rangeBounds[i + 1]));
    }
    return ranges;
  }
}
