// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.message.Stamp.KeyNumber;
import java.util.ArrayList;
import java.util.List;

/** The numbers of one key of one producer instance: which arrived, and which are missing. Pure. */
final class KeyNumberTracker {
  /** The maximum number of missing ranges; further ones are reported at once. */
  static final int MAX_OPEN_RANGES = 64;

  private final MissingRangeList missingRanges = new MissingRangeList(MAX_OPEN_RANGES);
  private long nextExpectedNumber;

  /** Begins with the first number that has arrived; lower numbers are not expected. */
  KeyNumberTracker(KeyNumber firstNumber) {
    nextExpectedNumber = firstNumber.sequence() + 1;
  }

  void onNumberArrived(KeyNumber number, long nowMillis) {
    long sequence = number.sequence();
    if (sequence > nextExpectedNumber && !number.first()) {
      missingRanges.add(
          MissingRange.suspectedRange(nextExpectedNumber, sequence - 1, nowMillis)
              .asKnownStoredAt(nowMillis));
    }
    missingRanges.removeNumbers(sequence, sequence, _ -> {});
    missingRanges.removeNumbers(number.firstVoided(), number.lastVoided(), _ -> {});
    nextExpectedNumber = Math.max(nextExpectedNumber, sequence + 1);
  }

  /** Returns what to report now: numbers missing since before this time, or beyond the limit. */
  List<MissingRange> takeDueRanges(long cutoffMillis) {
    List<MissingRange> due = new ArrayList<>();
    missingRanges.reportOverdue(cutoffMillis, due::add);
    missingRanges.takeExcessRanges();
    return due;
  }

  boolean hasSuspectedRanges() {
    return missingRanges.hasSuspectedRanges();
  }
}
