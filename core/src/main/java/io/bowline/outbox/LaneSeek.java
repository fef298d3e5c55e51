// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import io.bowline.sequence.SequenceKey;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The request for the rows of one lane, in {@link OutboxStore#readFrom}. Only the authors of a
 * store need it.
 *
 * @param read the lane, the rows to leave out, and the most rows to return
 * @param from the lowest id to return; 0 for the start of the lane
 * @param except keys whose rows are left out, fewer than 1,000; usually none
 * @param sum when the store also adds up the ids of the lane's rows, up to and including {@code
 *     from}. The sum is modulo 2^64, and leaves out the rows of {@link #knownBefore}, which may be
 *     deleted at any moment. It must not see an older state of the lane than the read. Rows of
 *     parked keys may count until a read has left them out. By the sum a relay detects rows that
 *     were committed late or removed
 */
public record LaneSeek(LaneRead read, long from, Set<SequenceKey> except, Sum sum) {
  /**
   * When the store should add up the ids of the rows before the read position. By that sum a relay
   * detects rows that were committed late or removed.
   */
  public enum Sum {
    /** The store need not add up the lane's row ids. */
    NEVER,
    /**
     * The store adds up the row ids before the read position if at least one row of the lane is
     * returned.
     */
    WITH_ROWS,
    /** The store adds up the row ids before the read position even if no row is returned. */
    ALWAYS
  }

  /**
   * A request that reads from the start of the outbox lane, and needs no checksum of earlier row
   * ids.
   */
  public static LaneSeek fromStart(LaneRead read) {
    return new LaneSeek(read, 0, Set.of(), Sum.NEVER);
  }

  /** The lane to read, and the relay's lease on it. */
  public LaneLease lease() {
    return read.lease();
  }

  /**
   * The ids of the rows below {@link #from} that the relay already has in memory, in ascending
   * order.
   */
  public List<Long> knownBefore() {
    return read.known().keySet().stream().filter(id -> id < from).sorted().toList();
  }

  /**
   * The read request without the relay's in-memory rows below {@link #from}, which a read from that
   * id never reaches.
   */
  public LaneRead remainder() {
    if (from == 0) {
      return read;
    }
    Map<Long, String> known =
        read.known().entrySet().stream()
            .filter(row -> row.getKey() >= from)
            .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    return new LaneRead(read.lease(), known, read.knownBytes(), read.most());
  }

  /**
   * Whether the result needs the checksum of this lane's earlier row ids, given the rows that were
   * read for all lanes.
   */
  public boolean needsSum(Map<LaneLease, List<OutboxRow>> rows) {
    return sum == Sum.ALWAYS
        || (sum == Sum.WITH_ROWS && !rows.getOrDefault(lease(), List.of()).isEmpty());
  }
}
