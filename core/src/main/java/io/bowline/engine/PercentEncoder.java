// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;

/** Percent-encodes a part of a URI, in which a plus sign does not stand for a blank. */
public final class PercentEncoder {
  private PercentEncoder() {}

  /** Stored messages contain the result, so it must not change. */
  public static String encode(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }
}
