// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ParsedJsonValueTest {
  @Test
  void nestedAndEscapedValuesAreRead() {
    assertEquals(
        Map.of("none", Map.of(), "all", List.of(-1.5e3, 7, true, List.of(), "^a\\.\"ü\n/")),
        ParsedJsonValue.parse(
                " {\"none\":{}, \"no\":null, \"all\": [-1.5e3, 7, true, [], \"^a\\\\.\\\"\\u00fc\\n"
                    + "\\/\"]}")
            .members());
  }

  @Test
  void otherTextIsRefused() {
    for (String text :
        List.of(
            "",
            "<html>",
            "{\"a\":1",
            "[1 2]",
            "{}<html>",
            "[nul]",
            "\"open",
            "[".repeat(100_000))) {
      assertThrows(IllegalArgumentException.class, () -> ParsedJsonValue.parse(text));
    }
  }
}
