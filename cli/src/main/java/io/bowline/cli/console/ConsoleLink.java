// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import org.jspecify.annotations.Nullable;

/**
 * A URL within the console. Values may be any text, so they go into the query and never into the
 * path.
 */
record ConsoleLink(String target) {

  /** Returns this link with one more query parameter, or unchanged if the value is null. */
  ConsoleLink withParameter(String name, @Nullable Object value) {
    if (value == null) {
      return this;
    }
    String encoded = URLEncoder.encode(value.toString(), UTF_8);
    return new ConsoleLink(target + (target.contains("?") ? "&" : "?") + name + "=" + encoded);
  }

  @Override
  public String toString() {
    return target;
  }
}
