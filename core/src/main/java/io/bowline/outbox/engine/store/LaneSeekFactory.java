// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.store;

import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LaneRead;
import io.bowline.outbox.LaneSeek;
import io.bowline.sequence.SequenceKey;
import java.util.Map;
import java.util.Set;

/** Builds the {@link LaneSeek} for a simpler read of a store. Pure. */
public final class LaneSeekFactory {
  private LaneSeekFactory() {}

  /** A seek for the first rows of a lane with ids above {@code id}, without the given keys. */
  public static LaneSeek after(
      LaneLease lease, long id, Set<SequenceKey> excludedKeys, int maxRows) {
    return new LaneSeek(
        new LaneRead(lease, Map.of(), 0, maxRows), id + 1, excludedKeys, LaneSeek.Sum.NEVER);
  }
}
