// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LogSafeTextTest {
  @Test
  void longTextIsCutBetweenCodePoints() {
    assertEquals("a😀", LogSafeText.truncateAndEscape("a😀", 2));
    assertEquals("a😀…", LogSafeText.truncateAndEscape("a😀b", 2));
  }

  @Test
  void aListNamesTenItemsAndCountsTheOthers() {
    assertEquals("[]", LogSafeText.formatList(List.of()));
    assertEquals("[a\\x0ab]", LogSafeText.formatList(List.of("a\nb")));
    assertEquals(
        "[1, 1, 1, 1, 1, 1, 1, 1, 1, 1]", LogSafeText.formatList(Collections.nCopies(10, 1)));
    assertEquals(
        "[1, 1, 1, 1, 1, 1, 1, 1, 1, 1 and 1 more]",
        LogSafeText.formatList(Collections.nCopies(11, 1)));
  }

  @Test
  void controlCharactersAreEscaped() {
    assertEquals("a\\x0ab", LogSafeText.truncateAndEscape("a\nb", 3));
  }
}
