// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.message.LaneNumber.Range;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A set of numbers as ascending, separate ranges. {@link #and} and {@link #without} return new
 * sets. Pure; not thread-safe.
 */
public final class NumberSet {
  private static final long[] NONE = {};

  private long[] ends = NONE; // the first and the last number of each range
  private int size;

  /** The numbers of all these ranges, which may overlap. */
  public static NumberSet of(List<Range> ranges) {
    NumberSet set = new NumberSet();
    ranges.forEach(range -> set.add(range.from(), range.to()));
    return set;
  }

  /** All numbers from the first to the last; none if the first is greater. */
  public static NumberSet between(long first, long last) {
    return of(first > last ? List.of() : List.of(new Range(first, last)));
  }

  /** Returns the numbers that are in both sets. */
  public NumberSet and(NumberSet other) {
    return without(without(other));
  }

  /** Returns the numbers of this set that are not in the other. */
  public NumberSet without(NumberSet other) {
    NumberSet rest = of(ranges());
    other.ranges().forEach(range -> rest.remove(range.from(), range.to()));
    return rest;
  }

  /** How many numbers the set contains. */
  public long cardinality() {
    return ranges().stream().mapToLong(range -> range.to() - range.from() + 1).sum();
  }

  public boolean isEmpty() {
    return size == 0;
  }

  public int count() {
    return size / 2;
  }

  public boolean contains(long number) {
    int at = firstEndingAtOrAfter(number);
    return at < size && ends[at] <= number;
  }

  /** The index of the first range that does not end before this number. */
  private int firstEndingAtOrAfter(long number) {
    int low = 0;
    int high = size / 2;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (ends[2 * middle + 1] < number) {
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
    while (behind < size && ends[behind] - 1 <= to) {
      begin = Math.min(begin, ends[behind]);
      end = Math.max(end, ends[behind + 1]);
      behind += 2;
    }
    replace(first, behind, begin, end);
  }

  public void remove(long from, long to) {
    int first = firstEndingAtOrAfter(from);
    int behind = first;
    while (behind < size && ends[behind] <= to) {
      behind += 2;
    }
    if (behind == first) {
      return;
    }
    long begin = ends[first];
    long end = ends[behind - 1];
    boolean left = begin < from;
    boolean right = end > to;
    if (left && right) {
      replace(first, behind, begin, from - 1, to + 1, end);
    } else if (left) {
      replace(first, behind, begin, from - 1);
    } else if (right) {
      replace(first, behind, to + 1, end);
    } else {
      replace(first, behind);
    }
  }

  private void replace(int first, int behind, long... by) {
    int further = by.length - (behind - first);
    if (size + further > ends.length) {
      ends = Arrays.copyOf(ends, Math.max(4, Math.max(size + further, 2 * ends.length)));
    }
    System.arraycopy(ends, behind, ends, behind + further, size - behind);
    System.arraycopy(by, 0, ends, first, by.length);
    size += further;
  }

  /** Removes the lowest range, and returns its last number. */
  public long removeFirst() {
    long last = ends[1];
    replace(0, 2);
    return last;
  }

  /** The first number of the range with this index, counted from the lowest. */
  public long from(int index) {
    return ends[2 * index];
  }

  public void clear() {
    size = 0;
  }

  public List<Range> ranges() {
    return ranges(count());
  }

  /** The lowest ranges, at most this many. */
  public List<Range> ranges(int max) {
    int count = Math.min(max, count());
    List<Range> ranges = new ArrayList<>(count);
    for (int i = 0; i < 2 * count; i += 2) {
      ranges.add(new Range(ends[i], ends[i + 1]));
    }
    return ranges;
  }
}
