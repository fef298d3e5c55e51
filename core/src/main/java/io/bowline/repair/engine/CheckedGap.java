// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.gap.engine.GapStoreAdmin;
import java.util.List;

/**
 * A reported gap, and what has become of its messages.
 *
 * @param messages its kept messages; of a large gap, those that have no inbox row
 */
public record CheckedGap(Gap gap, State state, List<JudgedMessage> messages) {
  /** What a gap needs. */
  public enum State {
    /** Nothing of it is lacking any more, so it can be closed. */
    SETTLED,
    /** Some of its messages are lacking or on their way. */
    LACKING,
    /** The kept messages do not account for all of it. */
    UNEXPLAINED
  }

  /**
   * Closes the gap if it is settled, and returns whether it did. The members of its group follow
   * within about 10 s.
   */
  public boolean closeIfSettled(GapStore store) {
    return state == State.SETTLED && GapStoreAdmin.dismiss(store, gap);
  }
}
