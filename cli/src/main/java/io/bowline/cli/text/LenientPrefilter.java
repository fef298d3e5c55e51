// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.text;

import java.util.HexFormat;

/**
 * Rules out most bodies in one pass over their bytes, since decoding and unescaping each would take
 * several times as long. It accepts every body that has a text in any case, with or without JSON's
 * escapes, and may accept others. Immutable.
 */
final class LenientPrefilter {
  private static final int FIRST_LEAD_BYTE = 0xc0;
  private static final int FIRST_LEAD_OF_THREE = 0xe0;
  private static final int REPLACEMENT_CHARACTER = 0xfffd;

  private final char[] folded;
  private final boolean[] mayBeFirstByte = new boolean[256];

  /** Whether the text has a character that this class does not decode. */
  private final boolean acceptsAll;

  LenientPrefilter(String text) {
    folded = text.toCharArray();
    for (int i = 0; i < folded.length; i++) {
      folded[i] = SearchText.foldCase(folded[i]);
    }
    for (int b = 0; b < mayBeFirstByte.length; b++) {
      mayBeFirstByte[b] =
          b >= FIRST_LEAD_BYTE || b == '\\' || SearchText.foldCase((char) b) == folded[0];
    }
    acceptsAll =
        text.chars().anyMatch(c -> Character.isSurrogate((char) c) || c == REPLACEMENT_CHARACTER);
  }

  boolean accepts(byte[] body) {
    boolean[] mayBeFirst = mayBeFirstByte;
    for (int at = 0; at < body.length; at++) {
      if (mayBeFirst[body[at] & 0xff] && (isAt(body, at, true) || isAt(body, at, false))) {
        return true;
      }
    }
    return acceptsAll;
  }

  private boolean isAt(byte[] body, int start, boolean unescapes) {
    int at = start;
    for (char wanted : folded) {
      int left = body.length - at;
      if (left == 0) {
        return false;
      }
      int next = body[at++] & 0xff;
      if (next >= FIRST_LEAD_OF_THREE && left >= 3) {
        next = ((next & 0x0f) << 12) | ((body[at] & 0x3f) << 6) | (body[at + 1] & 0x3f);
        at += 2;
      } else if (next >= FIRST_LEAD_BYTE && left >= 2) {
        next = ((next & 0x1f) << 6) | (body[at++] & 0x3f);
      } else if (next == '\\' && unescapes && left >= 6 && body[at] == 'u') {
        next = readHexDigits(body, at + 1);
        at += 5;
      } else if (next == '\\' && unescapes && left >= 2) {
        int letter = JsonText.ESCAPE_LETTERS.indexOf(body[at++]);
        next = letter < 0 ? REPLACEMENT_CHARACTER : JsonText.ESCAPED_CHARS.charAt(letter);
      }
      if (next != wanted && SearchText.foldCase((char) next) != wanted) {
        return false;
      }
    }
    return true;
  }

  private static int readHexDigits(byte[] body, int from) {
    int value = 0;
    for (int at = from; at < from + 4; at++) {
      if (!HexFormat.isHexDigit(body[at])) {
        return REPLACEMENT_CHARACTER;
      }
      value = value * 16 + HexFormat.fromHexDigit(body[at]);
    }
    return value;
  }
}
