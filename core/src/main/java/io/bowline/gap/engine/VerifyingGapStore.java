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
   * What a save checks besides its claims.
   *
   * @param earlier a save that the database must still have; null for none
   * @param namesServer whether the result is to name the server
   */
  record Check(@Nullable ConfirmedSave earlier, boolean namesServer) {}

  /**
   * The result of a save.
   *
   * @param refusedLanes the lanes that other members have claimed
   * @param server a name for the server that took it, which is another one after a failover; null
   *     if it was not asked for, or is not known
   */
  record Result(Set<GapStore.GroupLane> refusedLanes, @Nullable String server) {}

  /**
   * Does what {@link GapStore#saveAll} does, and makes the check in the same transaction.
   *
   * @throws CommitsLost if the database lacks the earlier save or one of the claims. The states
   *     from which a consumer finds the lost messages are then not overwritten
   */
  Result verifyAndSaveAll(Check check, List<GapStore.Change> changes);
}
