// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.GapStore;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A gap store that notices if its database has gone back in time, after a restore or a failover to
 * a replica that was behind. Its claims of a lane have consecutive numbers, from 1.
 */
public interface VerifyingGapStore {
  /**
   * Does what {@link GapStore#saveAll} does, and checks an earlier save in the same transaction.
   *
   * @param earlier null to check only the claims
   * @throws CommitsLost if the database lacks that save or one of the claims. The states from which
   *     a consumer finds the lost messages are then not overwritten
   */
  Set<GapStore.GroupLane> verifyAndSaveAll(
      @Nullable ConfirmedSave earlier, List<GapStore.Change> changes);
}
