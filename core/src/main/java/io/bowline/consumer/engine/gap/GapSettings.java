// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.gap.GapListener;
import io.bowline.gap.GapStore;
import org.jspecify.annotations.Nullable;

/**
 * Whose gaps are tracked, and where they are reported and saved.
 *
 * @param listener null for none
 */
public record GapSettings(
    String topic, String group, @Nullable GapListener listener, GapStoreChoice storeChoice) {
  /** Where progress is saved; null if gaps are tracked in memory only. */
  public @Nullable GapStore store() {
    return storeChoice.store();
  }

  /** Whether the user has asked for the detection of gaps, and so is warned if there is none. */
  boolean isDetectionRequested() {
    return listener != null || storeChoice.namedStore() != null;
  }
}
