// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * A text that is searched for in bodies by its bytes in UTF-8, so that it is also found in a binary
 * format. Immutable.
 */
public final class BodySearchText {
  /** Latin-1 maps each byte to one character, which lets the JDK's fast search compare bytes. */
  private final String bytesAsLatin1;

  public BodySearchText(String text) {
    bytesAsLatin1 = new String(text.getBytes(UTF_8), ISO_8859_1);
  }

  public boolean isIn(byte[] body) {
    return new String(body, ISO_8859_1).contains(bytesAsLatin1);
  }
}
