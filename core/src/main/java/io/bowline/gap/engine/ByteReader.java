// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.LaneNumber.Range;
import java.util.ArrayList;
import java.util.List;

/** Reads bytes of a {@link ByteWriter}; throws an IllegalArgumentException for others. Pure. */
public final class ByteReader {
  private final byte[] bytes;
  private final int end;
  private int position;

  public ByteReader(byte[] bytes) {
    this(bytes, 0, bytes.length);
  }

  private ByteReader(byte[] bytes, int position, int end) {
    this.bytes = bytes;
    this.position = position;
    this.end = end;
  }

  public boolean atEnd() {
    return position == end;
  }

  public int readByte() {
    if (position == end) {
      throw new IllegalArgumentException("it ends at byte " + end + ", within a value");
    }
    return bytes[position++];
  }

  public long readVarLong() {
    long number = 0;
    for (int shift = 0; shift < Long.SIZE; shift += 7) {
      int one = readByte();
      number |= (one & 0x7FL) << shift;
      if (one >= 0) {
        return number;
      }
    }
    throw new IllegalArgumentException("a number at byte " + position + " is too long");
  }

  /** Reads the next bytes, whose number precedes them. */
  public ByteReader readLengthPrefixedPart() {
    long length = readVarLong();
    if (length < 0 || length > end - position) {
      throw new IllegalArgumentException(
          "a part of " + length + " bytes begins at byte " + position + " of " + end);
    }
    ByteReader part = new ByteReader(bytes, position, position + (int) length);
    position = part.end;
    return part;
  }

  public String readText() {
    ByteReader text = readLengthPrefixedPart();
    return new String(bytes, text.position, text.end - text.position, UTF_8);
  }

  public List<Range> readRanges() {
    List<Range> ranges = new ArrayList<>();
    long last = 0;
    while (!atEnd()) {
      long from = last + readVarLong();
      last = from + readVarLong();
      ranges.add(new Range(from, last));
    }
    return ranges;
  }
}
