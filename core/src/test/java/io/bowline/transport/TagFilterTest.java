// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class TagFilterTest {
  private static List<String> passing(String... patterns) {
    TagFilter filter = TagFilter.of(List.of(patterns));
    return Stream.of("a", "b", "a.b", "a.b.b", "a.c.b", "b.a", "ab")
        .filter(filter::passes)
        .toList();
  }

  @Test
  void aStarIsOneWordAndAHashAnyNumber() {
    assertEquals(List.of("a", "b.a"), passing("a", "b.a"));
    assertEquals(List.of("a.b"), passing("a.*"));
    assertEquals(List.of("a", "b", "b.a", "ab"), passing("*", "b.a"));
    assertEquals(List.of("a", "a.b", "a.b.b", "a.c.b"), passing("a.#"));
    assertEquals(List.of("a.b", "a.b.b", "a.c.b"), passing("a.#.b"));
    assertEquals(List.of("a.b", "a.b.b", "a.c.b"), passing("#.*.b"));
  }

  @Test
  void aMessageWithoutATagPassesOnlyTheHash() {
    assertFalse(TagFilter.of(List.of("*", "a.#")).passes(null));
    assertTrue(TagFilter.of(List.of("a", "#")).passes(null));
  }

  @Test
  void aMisleadingPatternIsRefusedWithTheReason() {
    Map.of(
            "a || b",
            "of its own",
            "*",
            "# passes all",
            "order*",
            "whole words",
            "a ",
            "blanks",
            "a\nb",
            "control characters",
            "ü".repeat(128),
            "255 bytes")
        .forEach((pattern, reason) -> {
          String said =
              assertThrows(IllegalArgumentException.class, () -> passing(pattern)).toString();
          assertTrue(said.contains(reason), said);
        });
    assertThrows(IllegalArgumentException.class, () -> passing(" "));
    assertThrows(IllegalArgumentException.class, () -> passing());
  }
}
