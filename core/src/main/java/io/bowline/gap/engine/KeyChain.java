// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.message.Stamp.KeyNumber;
import java.util.ArrayList;
import java.util.List;

/** The numbers of one key of one producer instance: which arrived, and which are missing. Pure. */
final class KeyChain {
  /** The maximum number of missing ranges; further ones are reported at once. */
  static final int MAX_OPEN_RANGES = 64;

  private final MissingRanges open = new MissingRanges(MAX_OPEN_RANGES);
  private long expected;

  /** Begins with the first number that has arrived; lower numbers are not expected. */
  KeyChain(KeyNumber first) {
    expected = first.sequence() + 1;
  }

  void arrived(KeyNumber number, long now) {
    long sequence = number.sequence();
    if (sequence > expected && !number.first()) {
      open.add(Missing.suspect(expected, sequence - 1, now).promisedAt(now));
    }
    open.take(sequence, sequence, arrived -> {});
    open.take(number.firstVoided(), number.lastVoided(), voided -> {});
    expected = Math.max(expected, sequence + 1);
  }

  /** Returns what to report now: numbers missing since before this time, or beyond the limit. */
  List<Missing> due(long before) {
    List<Missing> due = new ArrayList<>();
    open.due(before, due::add);
    open.takeCrowded();
    return due;
  }

  boolean waiting() {
    return open.suspects();
  }
}
