// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.CharConversionException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;

/** Turns the bytes of a file into text, without guessing an encoding. Thread-safe. */
public final class TextDecoder {
  private static final String NO_TEXT = "it is not a text in UTF-8. Save it as UTF-8";

  private TextDecoder() {}

  /**
   * Decodes UTF-8, or UTF-16 that has a byte order mark. The result has no such mark, not even at
   * the start of a later line, where joined files have one.
   *
   * @throws CharConversionException for anything else; its message has the cause and the cure
   */
  public static String decode(byte[] bytes) throws CharConversionException {
    String text;
    try {
      text = charsetOf(bytes).newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException _) {
      throw new CharConversionException(NO_TEXT);
    }
    if (text.indexOf('\0') >= 0) { // UTF-16 without a mark is often valid UTF-8
      throw new CharConversionException(NO_TEXT);
    }
    return text.replaceAll("(?m)^\ufeff", "");
  }

  /** UTF-16 if the bytes begin with its byte order mark, and otherwise UTF-8. */
  public static Charset charsetOf(byte[] bytes) {
    // Neither byte of UTF-16's mark occurs in UTF-8.
    boolean marked =
        bytes.length > 1 && (bytes[0] & bytes[1] & 0xfe) == 0xfe && bytes[0] != bytes[1];
    return marked ? UTF_16 : UTF_8;
  }
}
