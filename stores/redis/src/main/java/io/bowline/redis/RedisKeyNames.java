// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;

/** Names of keys. The part in braces decides the slot in a cluster. */
final class RedisKeyNames {
  /** The prefix of all keys of Bowline. */
  private static final String PREFIX = "bowline:";

  private RedisKeyNames() {}

  /**
   * A key for these names. They are all in braces, so that different names can have different
   * slots.
   */
  static String of(String kind, Object... names) {
    StringBuilder key = new StringBuilder(PREFIX).append(kind).append(":{");
    for (int i = 0; i < names.length; i++) {
      key.append(i > 0 ? "/" : "").append(escapeName(names[i].toString()));
    }
    return key.append('}').toString();
  }

  /** Escapes slashes, braces and spaces. */
  private static String escapeName(String name) {
    return URLEncoder.encode(name, UTF_8);
  }
}
