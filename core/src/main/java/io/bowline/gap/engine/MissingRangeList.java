// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.Gap.KeyNumbers;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** The missing ranges of a chain in ascending order, both suspected and reported. Pure. */
final class MissingRangeList {
  /** The maximum number of ranges of a lane's chain; beyond it, the lowest are dropped. */
  static final int DEFAULT_MAX_RANGES = 256;

  private final List<MissingRange> ranges = new ArrayList<>(0);

  /**
   * Whether the messages of any missing range are not yet known to have been stored, so that each
   * arrival has to be checked for that.
   */
  private boolean hasRangeNotKnownStored;

  private final int maxRanges;

  MissingRangeList() {
    this(DEFAULT_MAX_RANGES);
  }

  MissingRangeList(int maxRanges) {
    this.maxRanges = maxRanges;
  }

  boolean isEmpty() {
    return ranges.isEmpty();
  }

  /** Adds a range that overlaps no other. */
  void add(MissingRange range) {
    int at = ranges.size();
    while (at > 0 && ranges.get(at - 1).from() > range.from()) {
      at--;
    }
    ranges.add(at, range);
    hasRangeNotKnownStored |= !range.isKnownStored();
  }

  /**
   * Records that, according to the current arrival, the broker has stored all messages up to this
   * number.
   */
  void recordKnownStoredUpTo(long upTo, long nowMillis) {
    if (!hasRangeNotKnownStored) {
      return;
    }
    hasRangeNotKnownStored = false;
    for (int i = 0; i < ranges.size(); i++) {
      MissingRange range = ranges.get(i);
      if (range.isKnownStored()) {
        continue;
      }
      if (range.to() <= upTo) {
        ranges.set(i, range.asKnownStoredAt(nowMillis));
        continue;
      }
      hasRangeNotKnownStored = true;
      if (range.from() <= upTo) {
        ranges.set(i, range.subRange(upTo + 1, range.to()));
        ranges.add(i, range.subRange(range.from(), upTo).asKnownStoredAt(nowMillis));
      }
      return; // all further ranges are higher
    }
  }

  /** Removes these numbers; returns whether any was contained. */
  boolean removeNumbers(long from, long to, Consumer<MissingRange> onRemoved) {
    boolean any = false;
    for (int i = ranges.size() - 1; i >= 0 && ranges.get(i).to() >= from; i--) {
      MissingRange range = ranges.get(i);
      if (range.from() > to) {
        continue;
      }
      any = true;
      ranges.remove(i);
      if (to < range.to()) {
        ranges.add(i, range.subRange(to + 1, range.to()));
      }
      if (range.from() < from) {
        ranges.add(i, range.subRange(range.from(), from - 1));
      }
      onRemoved.accept(range.subRange(Math.max(from, range.from()), Math.min(to, range.to())));
    }
    return any;
  }

  /** Adds a key with missing numbers between these two, both exclusive. */
  void addKeyBetween(long after, long before, KeyNumbers key, Consumer<MissingRange> onChanged) {
    for (int i = 0; i < ranges.size(); i++) {
      MissingRange range = ranges.get(i);
      if (range.to() > after && range.from() < before) {
        MissingRange named = range.withKey(key);
        ranges.set(i, named);
        if (named.keys().size() > range.keys().size()) {
          onChanged.accept(named);
        }
      }
    }
  }

  /**
   * Reports the missing ranges whose messages were known to be stored by this time. If there are
   * too many ranges, the lowest such ranges are reported without waiting.
   */
  void reportOverdue(long confirmedByMillis, Consumer<MissingRange> report) {
    int crowded = ranges.size() - maxRanges;
    for (int i = 0; i < ranges.size(); i++) {
      MissingRange range = ranges.get(i);
      if (!range.reported()
          && range.isKnownStored()
          && (range.knownStoredAtMillis() <= confirmedByMillis || i < crowded)) {
        MissingRange reported = range.asReported();
        ranges.set(i, reported);
        report.accept(reported);
      }
    }
  }

  /**
   * Keeps to the limit by joining the lowest ranges into one, which then includes the numbers that
   * have arrived between them. Returns whether any were joined.
   */
  boolean joinExcessRanges() {
    if (ranges.size() <= maxRanges) {
      return false;
    }
    List<MissingRange> lowest = ranges.subList(0, ranges.size() - maxRanges + 1);
    MissingRange first = lowest.getFirst();
    long to = lowest.getLast().to();
    lowest.clear();
    ranges.addFirst(first.subRange(first.from(), to));
    return true;
  }

  /** Removes and returns the ranges beyond the limit. */
  List<MissingRange> takeExcessRanges() {
    if (ranges.size() <= maxRanges) {
      return List.of();
    }
    List<MissingRange> lowest = ranges.subList(0, ranges.size() - maxRanges);
    List<MissingRange> taken = List.copyOf(lowest);
    lowest.clear();
    return taken;
  }

  /** Whether there are unreported missing numbers. */
  boolean hasSuspectedRanges() {
    for (int i = 0; i < ranges.size(); i++) { // no stream: a key asks this at each arrival
      if (!ranges.get(i).reported()) {
        return true;
      }
    }
    return false;
  }

  List<MissingRange> all() {
    return List.copyOf(ranges);
  }

  /** Notes that the broker has stored these numbers, and says nothing of the others. */
  void recordKnownStored(long from, long to, long nowMillis) {
    List<MissingRange> before = all();
    ranges.clear();
    for (MissingRange range : before) {
      if (range.isKnownStored() || range.to() < from || range.from() > to) {
        ranges.add(range);
        continue;
      }
      if (range.from() < from) {
        ranges.add(range.subRange(range.from(), from - 1));
      }
      ranges.add(
          range
              .subRange(Math.max(from, range.from()), Math.min(to, range.to()))
              .asKnownStoredAt(nowMillis));
      if (to < range.to()) {
        ranges.add(range.subRange(to + 1, range.to()));
      }
    }
  }
}
