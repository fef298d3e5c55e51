// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.check;

import java.util.ArrayList;
import java.util.List;

/** Marks, key and send time of all messages, by their numbers, in eight bytes each. */
final class MessageTable {
  private static final int MESSAGES_PER_PAGE = 1 << 14;
  private static final int KEY_SHIFT = 12;
  private static final int KEY_MASK = (1 << 20) - 1;
  private static final int TIME_SHIFT = 32;

  /**
   * How far a new message number may exceed the highest so far. Each number up to the highest takes
   * memory, and senders count up from a known one.
   */
  private static final long MAX_NUMBER_JUMP = 1 << 22;

  private final List<long[]> pages = new ArrayList<>();
  private long nextNumber;

  /** Whether these values fit, and the number is not far beyond those that senders have reached. */
  boolean canAdd(long message, long key, long millis) {
    return message >= 0
        && message <= nextNumber + MAX_NUMBER_JUMP
        && key >= 0
        && key <= KEY_MASK
        && millis >>> TIME_SHIFT == 0;
  }

  /** Adds a message for which {@link #canAdd} is true. */
  void add(long message, long key, long millis) {
    while (pages.size() <= message / MESSAGES_PER_PAGE) {
      pages.add(new long[MESSAGES_PER_PAGE]);
    }
    nextNumber = Math.max(nextNumber, message + 1);
    setBits(message, (millis << TIME_SHIFT) | (key << KEY_SHIFT) | bitOf(Mark.INTENDED));
  }

  /** One more than the highest message number. */
  long nextNumber() {
    return nextNumber;
  }

  /** Marks an added message; returns false if it had that mark. */
  boolean tryMark(long message, Mark mark) {
    boolean had = hasMark(message, mark);
    setBits(message, bitOf(mark));
    return !had;
  }

  boolean hasMark(long message, Mark mark) {
    return (readBits(message) & bitOf(mark)) != 0;
  }

  int keyOf(long message) {
    return (int) (readBits(message) >> KEY_SHIFT) & KEY_MASK;
  }

  long sentAtMillis(long message) {
    return readBits(message) >>> TIME_SHIFT;
  }

  @SuppressWarnings("EnumOrdinal") // never stored
  private static long bitOf(Mark mark) {
    return 1L << mark.ordinal();
  }

  private long readBits(long message) {
    return message < 0 || message >= nextNumber
        ? 0
        : pages.get((int) (message / MESSAGES_PER_PAGE))[(int) (message % MESSAGES_PER_PAGE)];
  }

  private void setBits(long message, long bits) {
    pages.get((int) (message / MESSAGES_PER_PAGE))[(int) (message % MESSAGES_PER_PAGE)] |= bits;
  }
}
