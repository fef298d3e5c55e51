// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.check;

import java.util.ArrayList;
import java.util.List;

/** Holds the flags, key and send time of all messages, by their numbers, in eight bytes each. */
final class ProofMessageTable {
  private static final int MESSAGES_PER_PAGE = 1 << 14;
  private static final int KEY_SHIFT = 12;
  private static final int KEY_MASK = (1 << 20) - 1;
  private static final int TIME_SHIFT = 32;

  /**
   * How far a new message number may exceed the highest so far. Each number up to the highest takes
   * memory, and senders count up from a known one.
   */
  private static final long MAX_MESSAGE_NUMBER_JUMP = 1 << 22;

  private final List<long[]> pages = new ArrayList<>();
  private long nextMessageNumber;

  /**
   * Whether a message's key number and send time fit into the table's bits, and its number is not
   * far beyond the highest so far.
   */
  boolean canAdd(long message, long key, long sentAtMillis) {
    return message >= 0
        && message <= nextMessageNumber + MAX_MESSAGE_NUMBER_JUMP
        && key >= 0
        && key <= KEY_MASK
        && sentAtMillis >>> TIME_SHIFT == 0;
  }

  /** Adds a message for which {@link #canAdd} is true. */
  void add(long message, long key, long sentAtMillis) {
    while (pages.size() <= message / MESSAGES_PER_PAGE) {
      pages.add(new long[MESSAGES_PER_PAGE]);
    }
    nextMessageNumber = Math.max(nextMessageNumber, message + 1);
    setBits(
        message,
        (sentAtMillis << TIME_SHIFT) | (key << KEY_SHIFT) | bitOf(ProofMessageFlag.INTENDED));
  }

  /** One more than the highest message number. */
  long nextMessageNumber() {
    return nextMessageNumber;
  }

  /** Sets a flag of a message that was added. Returns false if the flag was set already. */
  boolean trySetFlag(long message, ProofMessageFlag flag) {
    boolean had = hasFlag(message, flag);
    setBits(message, bitOf(flag));
    return !had;
  }

  boolean hasFlag(long message, ProofMessageFlag flag) {
    return (readBits(message) & bitOf(flag)) != 0;
  }

  int keyOf(long message) {
    return (int) (readBits(message) >> KEY_SHIFT) & KEY_MASK;
  }

  long sentAtMillis(long message) {
    return readBits(message) >>> TIME_SHIFT;
  }

  @SuppressWarnings("EnumOrdinal") // The ordinal is never stored outside this process.
  private static long bitOf(ProofMessageFlag flag) {
    return 1L << flag.ordinal();
  }

  private long readBits(long message) {
    return message < 0 || message >= nextMessageNumber
        ? 0
        : pages.get((int) (message / MESSAGES_PER_PAGE))[(int) (message % MESSAGES_PER_PAGE)];
  }

  private void setBits(long message, long bits) {
    pages.get((int) (message / MESSAGES_PER_PAGE))[(int) (message % MESSAGES_PER_PAGE)] |= bits;
  }
}
