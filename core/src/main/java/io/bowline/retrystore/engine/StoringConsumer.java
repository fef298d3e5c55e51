// SPDX-License-Identifier: Apache-2.0
package io.bowline.retrystore.engine;

import io.bowline.retrystore.StoredKeys;
import java.util.Optional;
import java.util.Set;

/** A consumer that may have a retry store. No method accesses the store. Thread-safe. */
public interface StoringConsumer {
  /** The keys of its group; empty if it has no store. */
  Optional<StoredKeys> storedKeys();

  /** The last count of its store, at most 10 s old while that works; empty if it has none. */
  Optional<StoredKeys.Summary> lastCount();

  /** Its parked keys, without those in the store. */
  Set<String> parkedInMemory();
}
