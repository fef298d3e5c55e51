// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.message.Stamp.KeyNumber;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** The numbers of one key of one producer instance: which arrived, and which are missing. Pure. */
final class KeyChain {
  /** The maximum number of missing ranges; further ones are reported at once. */
  static final int MAX_OPEN_RANGES = 64;

  private final List<MissingRange> open = new ArrayList<>(0);
  private long expected;

  /** Missing numbers, reported or still in their grace period. */
  record MissingRange(long from, long to, Instant since, boolean reported) {
    MissingRange asReported() {
      return new MissingRange(from, to, since, true);
    }
  }

  /** The first contact: lower numbers are not expected. */
  KeyChain(KeyNumber first) {
    expected = first.sequence() + 1;
  }

  void arrived(KeyNumber number, Instant now) {
    long sequence = number.sequence();
    if (sequence > expected && !number.first()) {
      open.add(new MissingRange(expected, sequence - 1, now, false));
    }
    explain(sequence, sequence);
    explain(number.firstVoided(), number.lastVoided());
    expected = Math.max(expected, sequence + 1);
  }

  /** Removes numbers that arrived or will never arrive. */
  private void explain(long from, long to) {
    for (int i = open.size() - 1; i >= 0; i--) {
      MissingRange range = open.get(i);
      if (range.to < from || range.from > to) {
        continue;
      }
      open.remove(i);
      if (to < range.to) {
        open.add(i, new MissingRange(to + 1, range.to, range.since, range.reported));
      }
      if (range.from < from) {
        open.add(i, new MissingRange(range.from, from - 1, range.since, range.reported));
      }
    }
  }

  /** Returns what to report now: numbers missing since before this time, or beyond the limit. */
  List<MissingRange> due(Instant before) {
    List<MissingRange> due = new ArrayList<>();
    for (int i = 0; i < open.size(); i++) {
      MissingRange range = open.get(i);
      boolean crowded = i < open.size() - MAX_OPEN_RANGES;
      if (!range.reported && (crowded || !range.since.isAfter(before))) {
        due.add(range);
        open.set(i, range.asReported());
      }
    }
    while (open.size() > MAX_OPEN_RANGES) {
      open.remove(0);
    }
    return due;
  }

  boolean waiting() {
    for (int i = 0; i < open.size(); i++) { // no stream: this is asked at each arrival
      if (!open.get(i).reported) {
        return true;
      }
    }
    return false;
  }
}
