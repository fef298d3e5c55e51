// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.engine.Plural;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The beginning of a body, as text if possible, otherwise as hexadecimal digits.
 *
 * @param shown the text or the digits
 * @param isText whether it is UTF-8 without control characters other than tabs and line ends
 * @param shownBytes how many bytes are shown
 * @param size the bytes of the whole body
 */
public record BodyText(String shown, boolean isText, int shownBytes, int size) {

  /** Formats up to this many bytes. */
  public static BodyText of(byte[] fullBody, int maxShownBytes) {
    byte[] body =
        fullBody.length <= maxShownBytes ? fullBody : Arrays.copyOf(fullBody, maxShownBytes);
    Optional<String> text = decodeIfReadable(body, fullBody.length > maxShownBytes);
    String shown = text.orElseGet(() -> HexFormat.of().formatHex(body));
    return new BodyText(shown, text.isPresent(), body.length, fullBody.length);
  }

  /**
   * Decodes a body as UTF-8; empty if it is not readable text. Up to three last bytes of a
   * shortened body are ignored, since it may end within a character.
   */
  private static Optional<String> decodeIfReadable(byte[] bytes, boolean truncated) {
    for (int less = 0; less <= (truncated ? 3 : 0) && less <= bytes.length; less++) {
      try {
        String text =
            UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes, 0, bytes.length - less)).toString();
        return Optional.of(text).filter(BodyText::isReadable);
      } catch (CharacterCodingException _) {
        // The next iteration tries again with one byte less.
      }
    }
    return Optional.empty();
  }

  private static boolean isReadable(String text) {
    return text.codePoints().noneMatch(c -> Character.isISOControl(c) && "\t\r\n".indexOf(c) < 0);
  }

  /** Whether the body is longer than what is shown. */
  public boolean isCut() {
    return shownBytes < size;
  }

  /** The fields of a body in the JSON output. */
  public Map<String, Object> toJson() {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("body", shown);
    fields.put("encoding", isText ? "utf-8" : "hex");
    fields.put("bytes", size);
    fields.put("cut", isCut());
    return fields;
  }

  /** Says what is shown: {@code text, 9000 bytes, the first 4096}. */
  public String description() {
    return "%s, %s%s"
        .formatted(
            isText ? "text" : "hexadecimal",
            Plural.of(size, "byte"),
            isCut() ? ", the first " + shownBytes : "");
  }
}
