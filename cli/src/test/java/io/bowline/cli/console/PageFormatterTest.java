// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import org.junit.jupiter.api.Test;

final class PageFormatterTest {
  @Test
  void thePageOfAMessageMasksOnlyItsCredentials() {
    Map<String, String> headers = Map.of("access_token", "hidden", "tenant", "north");
    String shown = new PageFormatter(text -> text).messageModel(headers, new byte[0]).toString();
    assertFalse(shown.contains("hidden"), shown);
    assertTrue(shown.contains("north"), shown);
  }
}
