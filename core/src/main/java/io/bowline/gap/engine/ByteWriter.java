// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.LaneNumber.Range;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/** Writes numbers and texts in a compact form. Pure. */
public final class ByteWriter {
  private byte[] bytes = new byte[64];
  private int size;

  public void raw(int one) {
    if (size == bytes.length) {
      bytes = Arrays.copyOf(bytes, 2 * size);
    }
    bytes[size++] = (byte) one;
  }

  /**
   * Writes seven bits per byte, the lowest first; all bytes but the last have the highest bit set.
   */
  public void number(long number) {
    long rest = number;
    while ((rest & ~0x7FL) != 0) {
      raw((int) rest | 0x80);
      rest >>>= 7;
    }
    raw((int) rest);
  }

  public void text(String text) {
    byte[] utf8 = text.getBytes(UTF_8);
    number(utf8.length);
    all(utf8);
  }

  private void all(byte[] more) {
    for (byte one : more) {
      raw(one);
    }
  }

  /** Writes each range as its distance from the end of the previous one, and its length. */
  public void ranges(List<Range> ranges) {
    long last = 0;
    for (Range range : ranges) {
      number(range.from() - last);
      number(range.to() - range.from());
      last = range.to();
    }
  }

  /** Writes a part that readers can skip if they do not know it; empty parts are omitted. */
  public void part(int name, Consumer<ByteWriter> content) {
    ByteWriter part = new ByteWriter();
    content.accept(part);
    if (part.size > 0) {
      number(name);
      number(part.size);
      all(part.bytes());
    }
  }

  public byte[] bytes() {
    return Arrays.copyOf(bytes, size);
  }
}
