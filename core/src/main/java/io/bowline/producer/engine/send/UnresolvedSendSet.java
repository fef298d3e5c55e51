// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.send;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * The sends in flight, at most a window of them. The thread that removes a send ends it, so each
 * ends once. Thread-safe without locks: an array with spare places that are taken in turn, so that
 * removing a send touches no other, unlike in a list or map.
 */
final class UnresolvedSendSet<S extends PendingSend> {
  private final AtomicReferenceArray<@Nullable S> slots;
  private final int mask;

  /** Where to search for a place next. A race between two threads does no harm. */
  private int nextSlotHint;

  /** Creates slots for at most this many sends. */
  UnresolvedSendSet(int maxSends) {
    int length = Integer.highestOneBit(maxSends + maxSends / 4) * 2;
    slots = new AtomicReferenceArray<>(length);
    mask = length - 1;
  }

  void add(S send) {
    send.unresolved = true; // before other threads can find the send
    int index = nextSlotHint & mask;
    while (!tryClaimSlot(index, send)) {
      index = (index + 1) & mask;
    }
    nextSlotHint = index + 1;
  }

  private boolean tryClaimSlot(int index, S send) {
    if (slots.get(index) != null) {
      return false;
    }
    send.indexInUnresolvedSends = index;
    return slots.compareAndSet(index, null, send);
  }

  /** Removes a send; false if another thread has done so. */
  boolean remove(S send) {
    boolean removed =
        send.unresolved && slots.compareAndSet(send.indexInUnresolvedSends, send, null);
    if (removed) {
      send.unresolved = false;
    }
    return removed;
  }

  /** The sends in flight; those that start or end meanwhile may be missed. */
  List<S> list() {
    List<S> open = new ArrayList<>();
    for (int index = 0; index <= mask; index++) {
      S send = slots.get(index);
      if (send != null) {
        open.add(send);
      }
    }
    return open;
  }
}
