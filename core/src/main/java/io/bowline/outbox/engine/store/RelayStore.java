// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.store;

import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LanePages;
import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.Pending;
import io.bowline.outbox.Standing;
import io.bowline.report.SentMark.SentChain;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What a relay needs to lease lanes, and to read and delete their rows, with one method for each
 * operation. {@link io.bowline.outbox.OutboxStore} has the full contracts. Thread-safe.
 */
public interface RelayStore {
  /** The name of the outbox, for logs. */
  String name();

  /** Registers the relay for this long, and renews its leases. */
  Standing renewLeases(String relay, Duration lease);

  /**
   * Whether the relay's lanes and the numbers of relays and of free lanes are still those of the
   * last renewal; false in doubt.
   */
  boolean isLaneDistributionUnchanged(String relay, Standing lastStanding);

  /** Leases free and expired lanes. */
  List<LaneLease> acquireLanes(String relay, int maxLanes, Duration lease);

  /** A sentence about the free lanes that a lock keeps from being leased, if there are any. */
  Optional<String> describeLockedLanes();

  /** Ends a lease, unless another relay has taken over its lane. */
  void releaseLane(LaneLease lease);

  /** Removes the registration of the relay, and ends its leases. */
  void deregister(String relay);

  /** Whether {@link #readLanes} can begin at an id, leave out keys and add up ids. */
  boolean canSeek();

  /** Reads the waiting rows that the relay does not have yet. */
  LanePages readLanes(List<LaneSeek> seeks, long maxBytes);

  /** The relay's lanes in which rows wait. */
  List<Integer> findLanesWithRows(String relay);

  /** Counts the waiting rows, and may stop at the limit. */
  Pending countPending(int limit);

  /** Records the message ids of lane numbers, for a store that keeps sent messages. */
  void recordLaneNumbers(Map<SentChain, Map<Long, String>> confirmed);

  /** Deletes rows, given as message ids by row id, and returns the leases that were lost. */
  Set<LaneLease> deleteConfirmed(Map<LaneLease, Map<Long, String>> rows);

  /** Parks a refused row with all rows of its key. Returns false if the lease was lost. */
  boolean park(LaneLease lease, OutboxRow row, String reason);
}
