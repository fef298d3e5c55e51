// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.text;

import java.text.Normalizer;
import java.util.stream.Stream;

/** Texts that look alike, and that a person cannot be expected to type exactly. Pure. */
public final class TypedSpellings {
  private TypedSpellings() {}

  /** The text, and its forms with precomposed letters and with combining marks. */
  public static Stream<String> of(String text) {
    return Stream.of(
            text,
            Normalizer.normalize(text, Normalizer.Form.NFC),
            Normalizer.normalize(text, Normalizer.Form.NFD))
        .distinct();
  }

  /**
   * The form that a name shares with those that differ in such marks or in blanks at their ends.
   */
  public static String canonical(String name) {
    return Normalizer.normalize(name.strip(), Normalizer.Form.NFC);
  }
}
