// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.ChainState;
import io.bowline.message.engine.NumberRangeSet;

/**
 * The completed numbers of a chain: a watermark up to which all are completed or explained, a
 * window of bits above it, and holes below it if the window was too small. The watermark alone does
 * not show whether a number is completed, since explained numbers are not. Pure.
 */
final class CompletedSequenceSet {
  /** The size of the window above the watermark. */
  static final int WINDOW_BITS = 1_024;

  private static final int WINDOW_WORDS = WINDOW_BITS / Long.SIZE;

  private static final long[] NO_BITS = {};

  /**
   * The window of completed numbers above the watermark. It is empty until a number is completed
   * before a lower one.
   */
  private long[] bits = NO_BITS;

  private final NumberRangeSet uncompletedBelowWatermark = new NumberRangeSet();

  /** The completed numbers whose messages were dead-lettered or shed instead of processed. */
  private final NumberRangeSet deadLetteredOrShedNumbers = new NumberRangeSet();

  private long watermark;
  private long highestCompleted;

  /** Creates a set that starts after this number. */
  CompletedSequenceSet(long watermark) {
    this.watermark = watermark;
    highestCompleted = watermark;
  }

  /** Restores a saved state. */
  CompletedSequenceSet(ChainState saved) {
    watermark = saved.extent().watermark();
    highestCompleted = watermark;
    saved.holes().forEach(hole -> uncompletedBelowWatermark.add(hole.from(), hole.to()));
    saved
        .counts()
        .setAside()
        .forEach(range -> deadLetteredOrShedNumbers.add(range.from(), range.to()));
    for (int i = 0; i < saved.window().size() * Long.SIZE; i++) {
      if (((saved.window().get(i / Long.SIZE) >>> i) & 1) != 0) {
        setBit(watermark + 1 + i);
        highestCompleted = watermark + 1 + i;
      }
    }
  }

  /**
   * Adds the number of a finished message.
   *
   * @param voidedOrDismissed numbers that the watermark passes although they are not completed
   */
  void add(long number, NumberRangeSet voidedOrDismissed) {
    highestCompleted = Math.max(highestCompleted, number);
    if (number <= watermark) {
      uncompletedBelowWatermark.remove(number, number);
      return;
    }
    if (number == watermark + 1 && bits.length == 0) {
      watermark = number;
      advanceWatermark(voidedOrDismissed);
      return;
    }
    if (number > watermark + WINDOW_BITS) {
      slideWindowTo(number - WINDOW_BITS);
    }
    setBit(number);
    advanceWatermark(voidedOrDismissed);
  }

  /** Moves the watermark to this number; numbers in between that are not completed become holes. */
  private void slideWindowTo(long newWatermark) {
    for (int i = 0; i < WINDOW_BITS && watermark < newWatermark; i++) {
      if (!isBitSet(watermark + 1)) {
        uncompletedBelowWatermark.add(watermark + 1, watermark + 1);
      }
      incrementWatermark();
    }
    if (watermark < newWatermark) { // the watermark has passed the whole window
      uncompletedBelowWatermark.add(watermark + 1, newWatermark);
      watermark = newWatermark;
    }
  }

  /** Moves the watermark past the sequence numbers that are completed, voided or dismissed. */
  void advanceWatermark(NumberRangeSet voidedOrDismissed) {
    while (true) {
      if (isBitSet(watermark + 1)) {
        incrementWatermark();
      } else if (watermark < highestCompleted && voidedOrDismissed.contains(watermark + 1)) {
        incrementWatermark();
      } else {
        return;
      }
    }
  }

  private void incrementWatermark() {
    watermark++;
    if (bits.length > 0) {
      bits[wordIndex(watermark)] &= ~(1L << watermark);
    }
  }

  /**
   * Whether the message with this sequence number was completed. A voided or dismissed number does
   * not count as completed.
   */
  boolean contains(long number, NumberRangeSet voidedOrDismissed) {
    return number <= watermark
        ? !uncompletedBelowWatermark.contains(number) && !voidedOrDismissed.contains(number)
        : number <= watermark + WINDOW_BITS && isBitSet(number);
  }

  /** The holes and the numbers above the watermark that are not completed, within a range. */
  NumberRangeSet uncompletedBetween(long first, long last) {
    NumberRangeSet lacking = NumberRangeSet.between(watermark + 1, last);
    for (int i = 1; i <= Math.min(WINDOW_BITS, highestCompleted - watermark); i++) {
      if (isBitSet(watermark + i)) {
        lacking.remove(watermark + i, watermark + i);
      }
    }
    uncompletedBelowWatermark.ranges().forEach(hole -> lacking.add(hole.from(), hole.to()));
    return lacking.intersect(NumberRangeSet.between(Math.max(1, first), last));
  }

  private void setBit(long number) {
    bits = bits.length == 0 ? new long[WINDOW_WORDS] : bits;
    bits[wordIndex(number)] |= 1L << number;
  }

  /** Whether a number above the watermark, within the window, is completed. */
  boolean isBitSet(long number) {
    return bits.length > 0 && (bits[wordIndex(number)] & (1L << number)) != 0;
  }

  private static int wordIndex(long number) {
    return (int) (number >>> 6) & (WINDOW_WORDS - 1);
  }

  void addDeadLetteredOrShed(long number) {
    deadLetteredOrShedNumbers.add(number, number);
    if (deadLetteredOrShedNumbers.rangeCount() > ResolvedSequenceSet.MAX_RANGES) {
      deadLetteredOrShedNumbers.removeFirstRange();
    }
  }

  NumberRangeSet deadLetteredOrShedNumbers() {
    return deadLetteredOrShedNumbers;
  }

  long watermark() {
    return watermark;
  }

  /** The highest completed number, or the initial watermark. */
  long highestCompleted() {
    return highestCompleted;
  }

  NumberRangeSet uncompletedBelowWatermark() {
    return uncompletedBelowWatermark;
  }

  /**
   * The bits above the watermark, 64 in a word, the lowest first, without empty words at the end.
   */
  long[] windowWords() {
    int length = (int) Math.min(WINDOW_BITS, highestCompleted - watermark);
    long[] words = new long[Math.max(0, (length + Long.SIZE - 1) / Long.SIZE)];
    for (int i = 0; i < length; i++) {
      if (isBitSet(watermark + 1 + i)) {
        words[i / Long.SIZE] |= 1L << i;
      }
    }
    return words;
  }
}
