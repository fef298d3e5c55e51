// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import java.util.Map;

/**
 * What a relay asks of one lane in {@link OutboxStore#readUnknown}.
 *
 * @param known the rows that the relay has read and not yet deleted: the ids of their messages, by
 *     the ids of the rows. A store must not change the map
 * @param knownBytes the bytes of the bodies of those that are unconfirmed, for a store that cannot
 *     leave them out of its query
 * @param most the most rows to return, at least 1
 */
public record LaneRead(LaneLease lease, Map<Long, String> known, long knownBytes, int most) {
  /** Whether the relay knows this row, with the same message. */
  public boolean knows(OutboxRow row) {
    return row.message().id().orElseThrow().equals(known.get(row.id()));
  }
}
