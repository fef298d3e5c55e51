// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.engine.store.RowKeyDigest;
import java.nio.ByteBuffer;

/**
 * Up to {@link LongList#CAPACITY} message ids, which fit into a small heap because only 64 bits of
 * a digest are kept of each. Add all ids before the first search. Confined to one thread.
 */
final class IdSet {
  private final LongList digests = new LongList();
  private boolean isSorted;

  /** Adds an id, unless the set is full. */
  void add(String id) {
    digests.add(digest(id));
    isSorted = false;
  }

  boolean contains(String id) {
    if (!isSorted) {
      digests.sort();
      isSorted = true;
    }
    return digests.size() > 0 && digests.containsSorted(digest(id));
  }

  int size() {
    return digests.size();
  }

  /** Whether an id was left out. */
  boolean hasOverflowed() {
    return digests.hasOverflowed();
  }

  private static long digest(String id) {
    return ByteBuffer.wrap(RowKeyDigest.of(id)).getLong();
  }
}
