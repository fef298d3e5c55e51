// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import java.util.List;
import java.util.Map;

/**
 * An outbox store that can read a lane from any id on. With it a relay skips any number of messages
 * that cannot be sent now, such as those of an offline topic. With a plain {@link OutboxStore},
 * some thousand of them in a lane delay the messages behind them.
 */
public interface SeekableOutboxStore extends OutboxStore {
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
}
