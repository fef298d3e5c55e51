// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.store;

import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LaneRead;
import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.OutboxStore;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads and deletes the rows of an outbox store as a relay does. */
public final class RelayCalls {
  private RelayCalls() {}

  /** Reads the first rows of one lane. */
  public static List<OutboxRow> readLane(
      OutboxStore store, LaneLease lease, int maxRows, long maxBytes) {
    return readLanes(store, List.of(lease), maxRows, maxBytes).getOrDefault(lease, List.of());
  }

  /** Reads the first rows of several lanes. */
  public static Map<LaneLease, List<OutboxRow>> readLanes(
      OutboxStore store, List<LaneLease> leases, int maxRowsPerLane, long maxBytes) {
    return readUnknownRows(
        store,
        leases.stream().map(lease -> new LaneRead(lease, Map.of(), 0, maxRowsPerLane)).toList(),
        maxBytes);
  }

  /** Reads lanes from their start, without the rows that the requests name. */
  public static Map<LaneLease, List<OutboxRow>> readUnknownRows(
      OutboxStore store, List<LaneRead> lanes, long maxBytes) {
    return store.readFrom(lanes.stream().map(LaneSeek::fromStart).toList(), maxBytes).rows();
  }

  /** Deletes confirmed rows, and returns whether the lease was still valid. */
  public static boolean deleteRows(OutboxStore store, LaneLease lease, List<OutboxRow> rows) {
    return store.finishMessages(Map.of(lease, messageIdsByRow(rows))).isEmpty();
  }

  /** The id of each row with that of its message, in the order of the rows. */
  public static Map<Long, String> messageIdsByRow(List<OutboxRow> rows) {
    Map<Long, String> ids = new LinkedHashMap<>();
    rows.forEach(row -> ids.put(row.id(), row.message().id().orElseThrow()));
    return ids;
  }
}
