// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** A store that deletes its expired rows in the background. Thread-safe. */
// Public stores implement this, so programs compiled against a release may name its package.
public interface Purging {
  /**
   * How far the store's purge was behind at its latest attempt; zero if it keeps up. Makes no
   * request to a server.
   */
  Duration purgeLag();

  /** The lag of a store in seconds; 0 if it does not purge. */
  static double lagSeconds(@Nullable Object store) {
    return store instanceof Purging known ? known.purgeLag().toMillis() / 1_000.0 : 0;
  }
}
