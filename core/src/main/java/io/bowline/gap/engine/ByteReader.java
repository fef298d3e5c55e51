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
  private int at;

  public ByteReader(byte[] bytes) {
    this(bytes, 0, bytes.length);
  }

  private ByteReader(byte[] bytes, int at, int end) {
    this.bytes = bytes;
    this.at = at;
    this.end = end;
  }

  public boolean atEnd() {
    return at == end;
  }

  public int raw() {
    if (at == end) {
      throw new IllegalArgumentException("it ends at byte " + end + ", within a value");
    }
    return bytes[at++];
  }

  public long number() {
    long number = 0;
    for (int shift = 0; shift < Long.SIZE; shift += 7) {
      int one = raw();
      number |= (one & 0x7FL) << shift;
      if (one >= 0) {
        return number;
      }
    }
    throw new IllegalArgumentException("a number at byte " + at + " is too long");
  }

  /** Reads the next bytes, whose number precedes them. */
  public ByteReader part() {
    long length = number();
    if (length < 0 || length > end - at) {
      throw new IllegalArgumentException(
          "a part of " + length + " bytes begins at byte " + at + " of " + end);
    }
    ByteReader part = new ByteReader(bytes, at, at + (int) length);
    at = part.end;
    return part;
  }

  public String text() {
    ByteReader text = part();
    return new String(bytes, text.at, text.end - text.at, UTF_8);
  }

  public List<Range> ranges() {
    List<Range> ranges = new ArrayList<>();
    long last = 0;
    while (!atEnd()) {
      long from = last + number();
      last = from + number();
      ranges.add(new Range(from, last));
    }
    return ranges;
  }
}
