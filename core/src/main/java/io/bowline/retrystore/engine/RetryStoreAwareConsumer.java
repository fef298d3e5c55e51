// SPDX-License-Identifier: Apache-2.0
package io.bowline.retrystore.engine;

import io.bowline.retrystore.StoredKeys;
import java.util.Optional;
import java.util.Set;

/** A consumer that may have a retry store. No method accesses the store. Thread-safe. */
public interface RetryStoreAwareConsumer {
  /** The stored keys of the consumer's group; empty if it has no retry store. */
  Optional<StoredKeys> storedKeys();

  /**
   * The last count of the consumer's retry store, at most 10 s old while that works; empty if it
   * has none.
   */
  Optional<StoredKeys.Summary> lastStoreSummary();

  /** The keys that the consumer has parked, without those in the retry store. */
  Set<String> keysParkedInMemory();
}
