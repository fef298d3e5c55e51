// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.transport.Outgoing;
import java.util.function.BiConsumer;

/** Headers whose values are at hand in UTF-8; see {@link Outgoing#eachHeader}. */
public interface EncodedHeaders {

  /** Passes the name and value of each header to the consumer, in their order. */
  void each(BiConsumer<String, byte[]> header);
}
