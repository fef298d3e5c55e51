// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.framework;

import org.jspecify.annotations.Nullable;

/** A consumer that may have a filter of tags. Thread-safe. */
public interface TagFilteringConsumer {
  /**
   * Whether the consumer's handler gets messages with this tag; null stands for messages without
   * one.
   */
  boolean acceptsTag(@Nullable String tag);
}
