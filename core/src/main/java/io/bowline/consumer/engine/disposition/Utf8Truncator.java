// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

/** Shortens text to a number of bytes, as headers need it, since brokers count bytes. Pure. */
final class Utf8Truncator {
  private static final String ELLIPSIS = "…";

  private Utf8Truncator() {}

  /** The text, or as much of it as fits into this many bytes of UTF-8, followed by {@code …}. */
  static String truncateToBytes(int maxBytes, String text) {
    int used = 0;
    for (int i = 0; i < text.length(); ) {
      int point = text.codePointAt(i);
      used += utf8Length(point);
      if (used > maxBytes) {
        return text.substring(0, i) + ELLIPSIS;
      }
      i += Character.charCount(point);
    }
    return text;
  }

  private static int utf8Length(int codePoint) {
    if (codePoint < 0x80) {
      return 1;
    }
    if (codePoint < 0x800) {
      return 2;
    }
    return codePoint < 0x10000 ? 3 : 4;
  }
}
