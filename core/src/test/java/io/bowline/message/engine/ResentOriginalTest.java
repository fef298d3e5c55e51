// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The header in which a copy names its lost originals. */
final class ResentOriginalTest {
  @Test
  void theHeaderHasTheFormOfVersion12() {
    assertEquals(
        "19aa3c5e8d01f2:7:3,19aa3c5e8d0a00:7:1;a%3Bb",
        ResentCopies.formatOriginal(
            "a;b",
            List.of(
                new LostNumbers(0x19aa3c5e8d01f2L, 7, 3, 3),
                new LostNumbers(0x19aa3c5e8d0a00L, 7, 1, 1))));
  }

  @Test
  void theGreatestEpochAndARangeAreReadAsTheyAreWritten() {
    LostNumbers numbers = new LostNumbers(Long.MAX_VALUE, 0, 9, 40);
    assertEquals(Optional.of(numbers), LostNumbers.parse(numbers.toString()));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "ff:1", "ff:1:", "ff:1:0", "ff:1:5-3", "ffffffffffffffff:1:1", "g:1:1"})
  void otherTextIsNoNumbers(String text) {
    assertEquals(Optional.empty(), LostNumbers.parse(text));
  }
}
