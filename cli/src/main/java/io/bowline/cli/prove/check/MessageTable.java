// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.check;

import java.util.ArrayList;
import java.util.List;

/** Marks, key and send time of all messages, by their numbers, in eight bytes each. */
final class MessageTable {
  private static final int PAGE = 1 << 14;
  private static final int KEY_SHIFT = 12;
  private static final int KEY_MASK = (1 << 20) - 1;
  private static final int TIME_SHIFT = 32;

  /**
   * How far a new message number may exceed the highest so far. Each number up to the highest takes
   * memory, and senders count up from a known one.
   */
  private static final long LONGEST_JUMP = 1 << 22;

  private final List<long[]> pages = new ArrayList<>();
  private long end;

  /** Whether these values fit, and the number is not far beyond those that senders have reached. */
  boolean accepts(long message, long key, long millis) {
    return message >= 0
        && message <= end + LONGEST_JUMP
        && key >= 0
        && key <= KEY_MASK
        && millis >>> TIME_SHIFT == 0;
  }

  /** Adds a message for which {@link #accepts} is true. */
  void add(long message, long key, long millis) {
    while (pages.size() <= message / PAGE) {
      pages.add(new long[PAGE]);
    }
    end = Math.max(end, message + 1);
    set(message, (millis << TIME_SHIFT) | (key << KEY_SHIFT) | bit(Mark.INTENDED));
  }

  /** One more than the highest message number. */
  long end() {
    return end;
  }

  /** Marks an added message; returns false if it had that mark. */
  boolean mark(long message, Mark mark) {
    boolean had = has(message, mark);
    set(message, bit(mark));
    return !had;
  }

  boolean has(long message, Mark mark) {
    return (get(message) & bit(mark)) != 0;
  }

  int key(long message) {
    return (int) (get(message) >> KEY_SHIFT) & KEY_MASK;
  }

  long sentAt(long message) {
    return get(message) >>> TIME_SHIFT;
  }

  @SuppressWarnings("EnumOrdinal") // never stored
  private static long bit(Mark mark) {
    return 1L << mark.ordinal();
  }

  private long get(long message) {
    return message < 0 || message >= end
        ? 0
        : pages.get((int) (message / PAGE))[(int) (message % PAGE)];
  }

  private void set(long message, long bits) {
    pages.get((int) (message / PAGE))[(int) (message % PAGE)] |= bits;
  }
}
