// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.ChainState;
import io.bowline.gap.Gap;
import org.jspecify.annotations.Nullable;

/** The chains in a gap store, of which a detector has only some in memory. */
public interface ChainStateLoader {
  /**
   * The latest state of a chain; null if it has none.
   *
   * @throws RuntimeException if the store fails
   */
  @Nullable ChainState load(Gap.Chain chain);

  /** Notes that a lane has one more chain. */
  void onChainAdded(int lane);

  /** Whether the group has an inbox, which skips the copies of messages that it has applied. */
  default boolean isBesideInbox() {
    return false;
  }

  /** As {@link WatermarkLedger#readFirstOwedNumbers}. */
  default long findFirstOwedNumber(Gap.Chain chain) {
    return WatermarkLedger.NONE_OWED;
  }
}
