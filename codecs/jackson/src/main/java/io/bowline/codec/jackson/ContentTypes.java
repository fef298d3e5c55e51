// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.jackson;

import java.util.Locale;
import java.util.Set;

/** Recognises media types that are, or may be, JSON. */
final class ContentTypes {
  static final String JSON = "application/json";

  /** Media types that many clients send by default, and that so say nothing about the format. */
  private static final Set<String> UNSPECIFIC_MEDIA_TYPES =
      Set.of("", "text/plain", "application/octet-stream");

  private ContentTypes() {}

  static boolean mayBeJson(String contentType) {
    String type = contentType.split(";", 2)[0].strip().toLowerCase(Locale.ROOT);
    return type.endsWith("/json")
        || type.endsWith("+json")
        || UNSPECIFIC_MEDIA_TYPES.contains(type);
  }
}
