// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.version;

import io.bowline.message.LaneNumber.Range;
import io.bowline.message.engine.NumberRangeSet;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A set of positive numbers as a version guard stores it. Immutable and pure.
 *
 * @param ranges ascending, with gaps between them
 */
public record NumberRanges(List<Range> ranges) {
  /** The most ranges that a stored set has: 32. */
  static final int MAX_RANGES = 32;

  static final NumberRanges NONE = new NumberRanges(List.of());

  /** Reads what {@link #format} returned. */
  static NumberRanges parse(String text) {
    return text.isEmpty()
        ? NONE
        : new NumberRanges(Arrays.stream(text.split(",")).map(NumberRanges::parseRange).toList());
  }

  private static Range parseRange(String text) {
    int dash = text.indexOf('-');
    if (dash < 0) {
      throw new IllegalArgumentException(
          "A row of the version guard is damaged: a range of its numbers has no end");
    }
    return new Range(
        Long.parseLong(text.substring(0, dash)), Long.parseLong(text.substring(dash + 1)));
  }

  /** Formats the ranges, such as {@code 3-4,9-9}, in at most 1,279 characters. */
  String format() {
    return ranges.stream()
        .map(range -> range.from() + "-" + range.to())
        .collect(Collectors.joining(","));
  }

  boolean contains(long number) {
    return ranges.stream().anyMatch(range -> range.from() <= number && number <= range.to());
  }

  /**
   * Whether the set contains all numbers of a range, both ends included; true if the range is
   * empty.
   */
  boolean containsAll(long from, long to) {
    return from > to || ranges.stream().anyMatch(range -> range.from() <= from && to <= range.to());
  }

  /** Whether the set contains a number strictly between the two bounds. */
  boolean containsAnyBetween(long lowerExclusive, long upperExclusive) {
    return ranges.stream()
        .anyMatch(range ->
            Math.max(range.from(), lowerExclusive + 1) <= Math.min(range.to(), upperExclusive - 1));
  }

  /** Returns this set with a range added, both ends included. The range may be empty. */
  public NumberRanges withRange(long from, long to) {
    if (from > to) {
      return this;
    }
    NumberRangeSet set = NumberRangeSet.of(ranges);
    set.add(from, to);
    return new NumberRanges(set.ranges());
  }

  /** Removes a number. */
  NumberRanges without(long number) {
    if (!contains(number)) {
      return this;
    }
    NumberRangeSet set = NumberRangeSet.of(ranges);
    set.remove(number, number);
    return new NumberRanges(set.ranges());
  }

  /**
   * Limits the set to {@link #MAX_RANGES} ranges: joins the lowest ones up to {@code mergeUpTo},
   * including the numbers between them, and drops the highest ones above it.
   */
  NumberRanges limitRangeCount(long mergeUpTo) {
    List<Range> all = new ArrayList<>(ranges);
    while (all.size() > MAX_RANGES) {
      if (all.get(1).to() <= mergeUpTo) {
        Range lowest = all.removeFirst();
        all.set(0, new Range(lowest.from(), all.getFirst().to()));
      } else {
        all.removeLast();
      }
    }
    return new NumberRanges(List.copyOf(all));
  }
}
