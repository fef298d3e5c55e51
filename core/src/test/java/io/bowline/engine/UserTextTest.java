// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

final class UserTextTest {
  @Test
  void longTextIsCutBetweenCodePoints() {
    assertEquals("a😀", UserText.truncateAndEscape("a😀", 2));
    assertEquals("a😀…", UserText.truncateAndEscape("a😀b", 2));
  }

  @Test
  void aListNamesTenItemsAndCountsTheOthers() {
    assertEquals("[]", UserText.formatList(List.of()));
    assertEquals("[a\\x0ab]", UserText.formatList(List.of("a\nb")));
    assertEquals("[1, 1, 1, 1, 1, 1, 1, 1, 1, 1]", UserText.formatList(Collections.nCopies(10, 1)));
    assertEquals(
        "[1, 1, 1, 1, 1, 1, 1, 1, 1, 1 and 1 more]",
        UserText.formatList(Collections.nCopies(11, 1)));
  }

  @Test
  void controlCharactersAreEscaped() {
    assertEquals("a\\x0ab", UserText.truncateAndEscape("a\nb", 3));
  }
}
