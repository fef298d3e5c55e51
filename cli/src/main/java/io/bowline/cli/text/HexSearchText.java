// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/** A term that may be copied from the hexadecimal digits that show a binary body. Immutable. */
public final class HexSearchText {
  /** Fewer digits must be the whole body, since they would match a part of many by chance. */
  private static final int MIN_DIGITS_OF_A_PART = 16;

  private final String digits;

  /** Its whole bytes in Latin-1, if it begins with the first or the second digit of a byte. */
  private final List<String> alignments;

  private HexSearchText(String digits) {
    this.digits = digits;
    this.alignments = List.of(decode(digits), decode(digits.substring(1)));
  }

  /** Empty if the term has other characters. */
  public static Optional<HexSearchText> of(String term) {
    return term.matches("[0-9a-f]+") ? Optional.of(new HexSearchText(term)) : Optional.empty();
  }

  private static String decode(String digits) {
    return new String(
        HexFormat.of().parseHex(digits.substring(0, digits.length() / 2 * 2)), ISO_8859_1);
  }

  public boolean isInBody(byte[] body) {
    boolean isCandidate =
        digits.length() < MIN_DIGITS_OF_A_PART
            ? digits.length() == 2 * body.length
            : alignments.stream().anyMatch(new String(body, ISO_8859_1)::contains);
    return isCandidate
        && HexFormat.of().formatHex(body).contains(digits)
        && !BodyText.of(body, body.length).isText();
  }
}
