// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.Codec;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CoderResult;
import java.nio.charset.CodingErrorAction;

/** Text in UTF-8 without replacement characters: text or bytes that would change are refused. */
public final class TextCodec implements Codec<String> {
  public static final TextCodec UTF_8_TEXT = new TextCodec();

  private TextCodec() {}

  @Override
  public String contentType() {
    return "text/plain;charset=utf-8";
  }

  @Override
  public byte[] encode(String value) {
    int half = indexOfUnpairedSurrogate(value);
    if (half >= 0) {
      throw new IllegalArgumentException(
          "A text of "
              + value.length()
              + " characters has half a surrogate pair at index "
              + half
              + ", which UTF-8 cannot encode; send its bytes, or correct it");
    }
    return value.getBytes(UTF_8);
  }

  /**
   * The index of the first half of a surrogate pair that stands alone, or -1. The JDK would
   * silently encode it as a question mark.
   */
  public static int indexOfUnpairedSurrogate(String text) {
    for (int i = 0; i < text.length(); i += Character.charCount(text.codePointAt(i))) {
      int c = text.codePointAt(i);
      if (c >= Character.MIN_SURROGATE && c <= Character.MAX_SURROGATE) {
        return i;
      }
    }
    return -1;
  }

  @Override
  public String decode(Received message) {
    ByteBuffer body = ByteBuffer.wrap(message.body());
    CharBuffer text = CharBuffer.allocate(message.body().length); // never more chars than bytes
    CoderResult result =
        UTF_8
            .newDecoder()
            .onMalformedInput(CodingErrorAction.REPORT)
            .onUnmappableCharacter(CodingErrorAction.REPORT)
            .decode(body, text, true);
    if (result.isError()) {
      throw new Undecodable(
          message,
          "its "
              + message.body().length
              + " bytes are not UTF-8 from byte "
              + body.position()
              + " on");
    }
    return text.flip().toString();
  }

  @Override
  public String toString() {
    return "Codec of text";
  }
}
