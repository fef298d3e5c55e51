// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.engine.ShellWords;
import io.bowline.message.Received;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class MessageViewTest {
  @Test
  void textIsShownAsText() {
    assertEquals("user-7\tzwölf", view("zwölf".getBytes(UTF_8), 100).formatLine());
  }

  @Test
  void binaryDataIsShownInHexadecimal() {
    assertEquals("user-7\t00ff", view(new byte[] {0, (byte) 0xff}, 100).formatLine());
    assertEquals("hex", view(new byte[] {0, 1}, 100).toJson().get("encoding"));
  }

  /** A terminal would obey it. */
  @Test
  void noEscapeSequenceComesThrough() {
    String page = view("\u001b[2J".getBytes(UTF_8), 100).formatMultiline();
    assertFalse(page.contains("\u001b"), page);
    assertEquals("a\\x1bb", CommandOutput.escapeControls("a\u001bb"));
  }

  @Test
  void aWordOfASuggestedCommandIsQuoted() {
    assertEquals("bowline-tail-1", ShellWords.quote("bowline-tail-1"));
    assertEquals("'a; $x'\\''s'", ShellWords.quote("a; $x's"));
  }

  @Test
  void aCutWithinACharacterLeavesTextText() {
    byte[] body = "äää".getBytes(UTF_8);
    MessageView cut = view(body, 3);
    assertEquals("user-7\tä…", cut.formatLine());
    assertEquals(true, cut.toJson().get("cut"));
    assertEquals(6, cut.toJson().get("bytes"));
    assertTrue(cut.formatMultiline().contains("6 bytes, the first 3"), cut.formatMultiline());
  }

  private static MessageView view(byte[] body, int bytes) {
    Received.Origin origin = new Received.Origin("beans", 0, "1", "n");
    return new MessageView(
        Received.of(origin, "user-7", Map.of("kind", "test"), body),
        bytes,
        new CredentialsOption());
  }
}
