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
 */
public interface SeekableOutboxStore extends OutboxStore {
  /**
   * As {@link #readUnknown}, but each lane is read from an id on, perhaps without some keys, and
   * with a sum of the ids up to there. A relay reads only by this method. The default calls {@link
   * #readUnknown} for the lanes that are read from their start, and the other methods of this
   * interface for each other lane. Override it with one transaction, so that a failing topic does
   * not multiply the relay's calls.
   *
   * @param lanes lanes of one relay, each at most once
   * @param bytes the most bytes of bodies for all lanes together
   */
  default LanePages readFrom(List<LaneSeek> lanes, long bytes) {
    return new SeeksByLane(this).read(lanes, bytes);
  }

  /**
   * As {@link #readFirst}, but of each lane only the rows with ids above the given one. The cost
   * must not depend on the number of rows below it.
   *
   * @param positions leases of one relay, each with an id; 0 for the start of its lane
   */
  Map<LaneLease, List<OutboxRow>> readAfter(Map<LaneLease, Long> positions, int most, long bytes);

  /**
   * The sum of the ids of the waiting rows of a lane up to and including this id, modulo 2^64. By
   * it a relay detects rows that were committed late or removed. Rows of parked keys count until a
   * read has left them out, at the latest.
   */
  long sumOfIds(LaneLease lease, long last);

  /**
   * As {@link #read}, but without the rows of some keys. With it a relay finds the messages behind
   * the backlog of a busy key. The default finds none, so that they wait for that backlog.
   *
   * @param keys at least one key, and fewer than 1,000
   * @param after only rows with higher ids are read; 0 for the start of the lane
   */
  default List<OutboxRow> readExcept(
      LaneLease lease, Set<SequenceKey> keys, long after, int most, long bytes) {
    return List.of();
  }
}
