// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine;

import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The sends in flight, at most a window of them. The thread that removes a send ends it, so each
 * ends once. Thread-safe without locks: an array with spare places that are taken in turn, so that
 * removing a send touches no other, unlike in a list or map.
 */
final class UnresolvedSends {
  private final AtomicReferenceArray<@Nullable PendingSend> slots;
  private final int mask;

  /** Where to search for a place next. A race between two threads does no harm. */
  private int next;

  /** For at most this many sends. */
  UnresolvedSends(int most) {
    int length = Integer.highestOneBit(most + most / 4) * 2;
    slots = new AtomicReferenceArray<>(length);
    mask = length - 1;
  }

  void add(PendingSend send) {
    send.unresolved = true; // before it can be found
    int index = next & mask;
    while (!taken(index, send)) {
      index = (index + 1) & mask;
    }
    next = index + 1;
  }

  private boolean taken(int index, PendingSend send) {
    if (slots.get(index) != null) {
      return false;
    }
    send.index = index;
    return slots.compareAndSet(index, null, send);
  }

  /** Removes a send; false if another thread has done so. */
  boolean remove(PendingSend send) {
    boolean mine = send.unresolved && slots.compareAndSet(send.index, send, null);
    if (mine) {
      send.unresolved = false;
    }
    return mine;
  }

  /** Visits the sends in flight; those that start or end meanwhile may be missed. */
  void forEach(Consumer<PendingSend> action) {
    for (int index = 0; index <= mask; index++) {
      PendingSend send = slots.get(index);
      if (send != null) {
        action.accept(send);
      }
    }
  }
}
