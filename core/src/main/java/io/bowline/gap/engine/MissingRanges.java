// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.Gap.KeyNumbers;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** The missing ranges of a chain in ascending order, both suspected and reported. Pure. */
final class MissingRanges {
  /** The maximum number of ranges of a lane's chain; beyond it, the lowest are dropped. */
  static final int DEFAULT_MAX_RANGES = 256;

  private final List<Missing> ranges = new ArrayList<>(0);

  /** Whether any range is unconfirmed, so that confirmations have to be checked. */
  private boolean hasUnconfirmedRange;

  private final int maxRanges;

  MissingRanges() {
    this(DEFAULT_MAX_RANGES);
  }

  MissingRanges(int maxRanges) {
    this.maxRanges = maxRanges;
  }

  boolean isEmpty() {
    return ranges.isEmpty();
  }

  /** Adds a range above all others. */
  void add(Missing range) {
    ranges.add(range);
    hasUnconfirmedRange |= !range.isConfirmed();
  }

  /** Marks all numbers up to this one as confirmed by the current arrival. */
  void confirmUpTo(long upTo, long now) {
    if (!hasUnconfirmedRange) {
      return;
    }
    hasUnconfirmedRange = false;
    for (int i = 0; i < ranges.size(); i++) {
      Missing range = ranges.get(i);
      if (range.isConfirmed()) {
        continue;
      }
      if (range.to() <= upTo) {
        ranges.set(i, range.asConfirmedAt(now));
        continue;
      }
      hasUnconfirmedRange = true;
      if (range.from() <= upTo) {
        ranges.set(i, range.subRange(upTo + 1, range.to()));
        ranges.add(i, range.subRange(range.from(), upTo).asConfirmedAt(now));
      }
      return; // all further ranges are higher
    }
  }

  /** Removes these numbers; returns whether any was contained. */
  boolean removeNumbers(long from, long to, Consumer<Missing> taken) {
    boolean any = false;
    for (int i = ranges.size() - 1; i >= 0 && ranges.get(i).to() >= from; i--) {
      Missing range = ranges.get(i);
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
      taken.accept(range.subRange(Math.max(from, range.from()), Math.min(to, range.to())));
    }
    return any;
  }

  /** Adds a key with missing numbers between these two, both exclusive. */
  void addKeyBetween(long after, long before, KeyNumbers key, Consumer<Missing> changed) {
    for (int i = 0; i < ranges.size(); i++) {
      Missing range = ranges.get(i);
      if (range.to() > after && range.from() < before) {
        Missing named = range.withKey(key);
        ranges.set(i, named);
        if (named.keys().size() > range.keys().size()) {
          changed.accept(named);
        }
      }
    }
  }

  /** Reports ranges that were confirmed by then, or are confirmed and beyond the limit. */
  void reportOverdue(long promisedBy, Consumer<Missing> report) {
    int crowded = ranges.size() - maxRanges;
    for (int i = 0; i < ranges.size(); i++) {
      Missing range = ranges.get(i);
      if (!range.reported()
          && range.isConfirmed()
          && (range.confirmedAtMillis() <= promisedBy || i < crowded)) {
        Missing reported = range.asReported();
        ranges.set(i, reported);
        report.accept(reported);
      }
    }
  }

  /** Removes and returns the ranges beyond the limit. */
  List<Missing> takeExcessRanges() {
    if (ranges.size() <= maxRanges) {
      return List.of();
    }
    List<Missing> lowest = ranges.subList(0, ranges.size() - maxRanges);
    List<Missing> taken = List.copyOf(lowest);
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

  List<Missing> all() {
    return List.copyOf(ranges);
  }
}
