// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.engine.PercentEncoder;
import io.bowline.message.Message;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;

/** Renames the headers of a received message so that they can be sent again. */
public final class HeaderNameSanitizer {
  private static final String EMPTY_NAME_REPLACEMENT = "bowline-unnamed";

  private HeaderNameSanitizer() {}

  /**
   * Percent-encodes names that other clients may write but Bowline does not; truncates long ones
   * and adds a hash of the rest.
   */
  public static Map<String, String> withSendableNames(Map<String, String> headers) {
    Map<String, String> carried = new LinkedHashMap<>();
    headers.forEach((name, value) -> carried.put(toSendableName(name), value));
    return carried;
  }

  public static String toSendableName(String name) {
    boolean plain = !name.isEmpty() && name.chars().allMatch(c -> c > ' ' && c < 127);
    String encoded = plain ? name : PercentEncoder.encode(name);
    if (encoded.isEmpty()) {
      return EMPTY_NAME_REPLACEMENT;
    }
    return encoded.length() <= Message.MAX_HEADER_NAME
        ? encoded
        : encoded.substring(0, Message.MAX_HEADER_NAME - 9)
            + "~"
            + HexFormat.of().toHexDigits(name.hashCode());
  }
}
