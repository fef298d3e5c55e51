// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import io.bowline.sequence.SequenceKey;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * An outbox store that can read a lane from any id on. With it a relay skips any number of messages
 * that cannot be sent now, such as those of an offline topic. With a plain {@link OutboxStore},
 * some thousand of them in a lane delay the messages behind them.
 *
 * <p>A store of your own implements the abstract methods, {@link #readFrom} and {@link
 * #finishMessages}, and none that is deprecated. The testkit's {@code OutboxStoreConformance}
 * checks it.
 */
public interface SeekableOutboxStore extends OutboxStore {
  /**
   * Reads the waiting rows of several lanes, each in the order of its ids. A relay calls this many
   * times a second, so it should be one transaction that fetches only the messages it returns.
   *
   * <ul>
   *   <li>Rows that the relay {@linkplain LaneRead#knows already has} are left out, and so are
   *       those of parked keys.
   *   <li>A row is returned even if its id is lower than known ones, since it may have been
   *       committed late. So is a row that holds another message than the known one, as after a
   *       restore.
   *   <li>No row is returned that was read after another relay had taken the lane.
   *   <li>Except for a sum, the cost does not depend on the rows below {@link LaneSeek#from}.
   * </ul>
   *
   * <p>Every store should implement this. The default serves those that have only the deprecated
   * methods, with several calls for each lane.
   *
   * @param lanes lanes of one relay, each at most once
   * @param maxBytes the most bytes of bodies for all lanes together, which use them up in the given
   *     order. The first row is returned even if it is larger
   */
  default LanePages readFrom(List<LaneSeek> lanes, long maxBytes) {
    return new DeprecatedOutboxReadAdapter(this).readFrom(lanes, maxBytes);
  }

  /**
   * As {@link #readFirst}, but of each lane only the rows with ids above the given one. The cost
   * must not depend on the number of rows below it.
   *
   * @param positions leases of one relay, each with an id; 0 for the start of its lane
   * @deprecated superseded by {@link #readFrom}
   */
  @Deprecated
  default Map<LaneLease, List<OutboxRow>> readAfter(
      Map<LaneLease, Long> positions, int maxRowsPerLane, long maxBytes) {
    throw DeprecatedOutboxReadAdapter.readNotImplementedError(this);
  }

  /**
   * The sum of the ids of the waiting rows of a lane up to and including this id, modulo 2^64. By
   * it a relay detects rows that were committed late or removed. Rows of parked keys count until a
   * read has left them out, at the latest.
   *
   * @deprecated superseded by {@link #readFrom}
   */
  @Deprecated
  default long sumOfIds(LaneLease lease, long lastRowId) {
    throw DeprecatedOutboxReadAdapter.readNotImplementedError(this);
  }

  /**
   * As {@link #read}, but without the rows of some keys. With it a relay finds the messages behind
   * the backlog of a busy key. The default finds none, so that they wait for that backlog.
   *
   * @param excludedKeys at least one key, and fewer than 1,000
   * @param afterRowId only rows with higher ids are read; 0 for the start of the lane
   * @deprecated superseded by {@link #readFrom}
   */
  @Deprecated
  default List<OutboxRow> readExcept(
      LaneLease lease, Set<SequenceKey> excludedKeys, long afterRowId, int maxRows, long maxBytes) {
    return List.of();
  }
}
