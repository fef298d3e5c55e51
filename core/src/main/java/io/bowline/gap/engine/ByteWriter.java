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

  public void writeByte(int value) {
    if (size == bytes.length) {
      bytes = Arrays.copyOf(bytes, 2 * size);
    }
    bytes[size++] = (byte) value;
  }

  /**
   * Writes seven bits per byte, the lowest first; all bytes but the last have the highest bit set.
   */
  public void writeVarLong(long number) {
    long rest = number;
    while ((rest & ~0x7FL) != 0) {
      writeByte((int) rest | 0x80);
      rest >>>= 7;
    }
    writeByte((int) rest);
  }

  public void writeText(String text) {
    byte[] utf8 = text.getBytes(UTF_8);
    writeVarLong(utf8.length);
    writeBytes(utf8);
  }

  private void writeBytes(byte[] more) {
    for (byte one : more) {
      writeByte(one);
    }
  }

  /** Writes each range as its distance from the end of the previous one, and its length. */
  public void writeRanges(List<Range> ranges) {
    long last = 0;
    for (Range range : ranges) {
      writeVarLong(range.from() - last);
      writeVarLong(range.to() - range.from());
      last = range.to();
    }
  }

  /** Writes a part that readers can skip if they do not know it; empty parts are omitted. */
  public void writePart(int partTag, Consumer<ByteWriter> content) {
    ByteWriter part = new ByteWriter();
    content.accept(part);
    if (part.size > 0) {
      writeVarLong(partTag);
      writeVarLong(part.size);
      writeBytes(part.toByteArray());
    }
  }

  public byte[] toByteArray() {
    return Arrays.copyOf(bytes, size);
  }
}
