// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import org.jspecify.annotations.Nullable;

/** A consumer that may have a filter of tags. Thread-safe. */
public interface FilteringConsumer {
  /** Whether its handler gets messages with this tag; null for those without one. */
  boolean wants(@Nullable String tag);
}
