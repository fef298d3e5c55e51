// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import java.util.Arrays;

/** Up to about two million numbers, in eight bytes each. Confined to one thread. */
final class LongList {
  /** The most numbers, which take 16 MiB. */
  static final int CAPACITY = 1 << 21;

  private long[] values = new long[16];
  private int size;
  private boolean overflowed;

  /** Adds a number, unless the list is full. */
  void add(long value) {
    if (size == CAPACITY) {
      overflowed = true;
      return;
    }
    if (size == values.length) {
      values = Arrays.copyOf(values, 2 * size);
    }
    values[size++] = value;
  }

  /** Whether a number was left out. */
  boolean hasOverflowed() {
    return overflowed;
  }

  int size() {
    return size;
  }

  long get(int index) {
    return values[index];
  }

  void sort() {
    Arrays.sort(values, 0, size);
  }
}
