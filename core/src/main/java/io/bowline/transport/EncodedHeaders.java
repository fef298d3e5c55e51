// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import java.util.function.BiConsumer;

/**
 * Headers whose values are at hand in UTF-8; see {@link Outgoing#eachHeader}.
 *
 * @deprecated internal; use {@link Outgoing#eachHeader}
 * @hidden
 */
@Deprecated
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
public interface EncodedHeaders {

  /** Calls this with each name and its value, in their order. */
  void each(BiConsumer<String, byte[]> header);
}
