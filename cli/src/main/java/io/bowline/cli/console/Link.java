// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import org.jspecify.annotations.Nullable;

/** An address within the console. Values may be any text, so they are never part of the path. */
record Link(String target) {

  /** A copy with this parameter, unless its value is null. */
  Link withParameter(String name, @Nullable Object value) {
    if (value == null) {
      return this;
    }
    String encoded = URLEncoder.encode(value.toString(), UTF_8);
    return new Link(target + (target.contains("?") ? "&" : "?") + name + "=" + encoded);
  }

  @Override
  public String toString() {
    return target;
  }
}
