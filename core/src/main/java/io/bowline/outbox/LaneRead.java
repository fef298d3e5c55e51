// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import java.util.Map;

/**
 * The request for the rows of one lane, as part of a {@link LaneSeek}. Only the authors of a store
 * need it.
 *
 * @param lease the lane to read, and the relay's lease on it
 * @param known the rows that the relay has read and not yet deleted, which the store leaves out.
 *     Each entry has the id of a row and the id of its message. A store must not change the map
 * @param knownBytes the size in bytes of the known rows' bodies that are not confirmed yet. A store
 *     that cannot leave known rows out of its query reads that much more
 * @param most the most rows to return, at least 1
 */
public record LaneRead(LaneLease lease, Map<Long, String> known, long knownBytes, int most) {
  /** Whether the relay already has this row in memory, with the same message id. */
  public boolean knows(OutboxRow row) {
    return row.message().id().orElseThrow().equals(known.get(row.id()));
  }
}
