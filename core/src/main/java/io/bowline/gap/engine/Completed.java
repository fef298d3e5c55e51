// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.ChainState;
import io.bowline.message.engine.NumberSet;

/**
 * The completed numbers of a chain: a watermark up to which all are completed or explained, a
 * window of bits above it, and holes below it if the window was too small. The watermark alone does
 * not show whether a number is completed, since explained numbers are not. Pure.
 */
final class Completed {
  /** The size of the window above the watermark. */
  static final int WINDOW = 1_024;

  private static final int WORDS = WINDOW / Long.SIZE;

  private static final long[] NONE = {};

  /**
   * The window of completed numbers above the watermark. It is empty until a number is completed
   * before a lower one.
   */
  private long[] bits = NONE;

  private final NumberSet holes = new NumberSet();

  /** The completed numbers that were set aside instead of processed. */
  private final NumberSet setAside = new NumberSet();

  private long watermark;
  private long highest;

  /** Creates a set that starts after this number. */
  Completed(long watermark) {
    this.watermark = watermark;
    highest = watermark;
  }

  /** Restores a saved state. */
  Completed(ChainState saved) {
    watermark = saved.extent().watermark();
    highest = watermark;
    saved.holes().forEach(hole -> holes.add(hole.from(), hole.to()));
    saved.counts().setAside().forEach(range -> setAside.add(range.from(), range.to()));
    for (int i = 0; i < saved.window().size() * Long.SIZE; i++) {
      if (((saved.window().get(i / Long.SIZE) >>> i) & 1) != 0) {
        set(watermark + 1 + i);
        highest = watermark + 1 + i;
      }
    }
  }

  /**
   * Adds the number of a finished message.
   *
   * @param explained numbers that the watermark passes although they are not completed
   */
  void add(long number, NumberSet explained) {
    highest = Math.max(highest, number);
    if (number <= watermark) {
      holes.remove(number, number);
      return;
    }
    if (number == watermark + 1 && bits.length == 0) {
      watermark = number;
      advance(explained);
      return;
    }
    if (number > watermark + WINDOW) {
      slide(number - WINDOW);
    }
    set(number);
    advance(explained);
  }

  /** Moves the watermark to this number; numbers in between that are not completed become holes. */
  private void slide(long to) {
    for (int i = 0; i < WINDOW && watermark < to; i++) {
      if (!isSet(watermark + 1)) {
        holes.add(watermark + 1, watermark + 1);
      }
      step();
    }
    if (watermark < to) { // the watermark has passed the whole window
      holes.add(watermark + 1, to);
      watermark = to;
    }
  }

  /** Moves the watermark past completed and explained numbers. */
  void advance(NumberSet explained) {
    while (true) {
      if (isSet(watermark + 1)) {
        step();
      } else if (watermark < highest && explained.contains(watermark + 1)) {
        step();
      } else {
        return;
      }
    }
  }

  private void step() {
    watermark++;
    if (bits.length > 0) {
      bits[word(watermark)] &= ~(1L << watermark);
    }
  }

  /** Whether this number was completed, given the explained numbers. */
  boolean contains(long number, NumberSet explained) {
    return number <= watermark
        ? !holes.contains(number) && !explained.contains(number)
        : number <= watermark + WINDOW && isSet(number);
  }

  /** The holes and the numbers above the watermark that are not completed, within a range. */
  NumberSet lackingIn(long first, long last) {
    NumberSet lacking = NumberSet.between(watermark + 1, last);
    for (int i = 1; i <= Math.min(WINDOW, highest - watermark); i++) {
      if (isSet(watermark + i)) {
        lacking.remove(watermark + i, watermark + i);
      }
    }
    holes.ranges().forEach(hole -> lacking.add(hole.from(), hole.to()));
    return lacking.and(NumberSet.between(Math.max(1, first), last));
  }

  private void set(long number) {
    bits = bits.length == 0 ? new long[WORDS] : bits;
    bits[word(number)] |= 1L << number;
  }

  /** Whether a number above the watermark, within the window, is completed. */
  boolean isSet(long number) {
    return bits.length > 0 && (bits[word(number)] & (1L << number)) != 0;
  }

  private static int word(long number) {
    return (int) (number >>> 6) & (WORDS - 1);
  }

  /** Adds the number of a message that was set aside. */
  void setAside(long number) {
    setAside.add(number, number);
    if (setAside.count() > Done.MAX_SPANS) {
      setAside.removeFirst();
    }
  }

  NumberSet setAside() {
    return setAside;
  }

  long watermark() {
    return watermark;
  }

  /** The highest completed number, or the initial watermark. */
  long highest() {
    return highest;
  }

  NumberSet holes() {
    return holes;
  }

  /**
   * The bits above the watermark, 64 in a word, the lowest first, without empty words at the end.
   */
  long[] window() {
    int length = (int) Math.min(WINDOW, highest - watermark);
    long[] words = new long[Math.max(0, (length + Long.SIZE - 1) / Long.SIZE)];
    for (int i = 0; i < length; i++) {
      if (isSet(watermark + 1 + i)) {
        words[i / Long.SIZE] |= 1L << i;
      }
    }
    return words;
  }
}
