// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class UserTextTest {
  @Test
  void longTextIsCutBetweenCodePoints() {
    assertEquals("a😀", UserText.shown("a😀", 2));
    assertEquals("a😀…", UserText.shown("a😀b", 2));
  }

  @Test
  void controlCharactersAreEscaped() {
    assertEquals("a\\x0ab", UserText.shown("a\nb", 3));
  }
}
