// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import java.util.Arrays;

/** A reusable buffer for writing stamps. Not thread-safe. */
public final class StampText {
  private static final int MAX_NUMBER_LENGTH = 20;

  private byte[] asciiBuffer = new byte[256];
  private int length;

  /** Creates an empty buffer. */
  public StampText() {}

  StampText reset() {
    length = 0;
    return this;
  }

  /** Adds a text, which is ASCII. */
  // This getBytes is correct only for ASCII, and the fastest.
  @SuppressWarnings("deprecation")
  StampText add(String text) {
    int size = text.length();
    ensureCapacity(length + size);
    text.getBytes(0, size, asciiBuffer, length);
    length += size;
    return this;
  }

  /** Adds a number, which is not negative. */
  StampText add(long number) {
    ensureCapacity(length + MAX_NUMBER_LENGTH);
    int digits = 1;
    for (long power = 10; digits < MAX_NUMBER_LENGTH - 1 && power <= number; power *= 10) {
      digits++;
    }
    length += digits;
    int at = length;
    long left = number;
    while (left > Integer.MAX_VALUE) {
      asciiBuffer[--at] = (byte) ('0' + left % 10);
      left /= 10;
    }
    int rest = (int) left; // dividing an int is cheaper than a long
    while (at > length - digits) {
      asciiBuffer[--at] = (byte) ('0' + rest % 10);
      rest /= 10;
    }
    return this;
  }

  private void ensureCapacity(int minCapacity) {
    if (minCapacity > asciiBuffer.length) {
      asciiBuffer = Arrays.copyOf(asciiBuffer, 2 * minCapacity);
    }
  }

  byte[] toByteArray() {
    return Arrays.copyOf(asciiBuffer, length);
  }
}
