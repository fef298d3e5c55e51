// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.engine.store.RowKeyDigest;
import java.nio.ByteBuffer;

/**
 * Up to {@link LongList#CAPACITY} message ids, which fit into 20 MiB because only 64 bits of a
 * digest are kept of each. Confined to one thread.
 */
final class IdSet {
  private static final long FREE = 0;

  /** A hash table with linear probing, of which at most four fifths are used. */
  private long[] slots = new long[20];

  private int size;
  private boolean overflowed;

  /** Adds an id, unless the set is full. */
  void add(String id) {
    long digest = digest(id);
    if (slots[findSlot(digest)] == digest) {
      return;
    }
    if (size == LongList.CAPACITY) {
      overflowed = true;
      return;
    }
    if (size++ == slots.length / 5 * 4) {
      long[] earlier = slots;
      slots = new long[2 * earlier.length];
      for (long one : earlier) {
        slots[findSlot(one)] = one;
      }
    }
    slots[findSlot(digest)] = digest;
  }

  boolean contains(String id) {
    return slots[findSlot(digest(id))] != FREE;
  }

  /** Whether an id was left out. */
  boolean hasOverflowed() {
    return overflowed;
  }

  /** The slot that has a digest, or else the free one in which it belongs. */
  private int findSlot(long digest) {
    int at = Math.floorMod(digest, slots.length);
    while (slots[at] != FREE && slots[at] != digest) {
      at = (at + 1) % slots.length;
    }
    return at;
  }

  private static long digest(String id) {
    long digest = ByteBuffer.wrap(RowKeyDigest.of(id)).getLong();
    return digest == FREE ? 1 : digest;
  }
}
