// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Predicate;

/**
 * The messages of a lane that wait only for its limit or its pause, the oldest first; bounded by
 * the window. A key has one entry, which stands for whichever of its messages is next. Guarded by
 * the lock of its lane.
 */
final class LaneSendWaitQueue {
  private static final Comparator<LaneSend> OLDEST_FIRST =
      (one, other) -> Long.compare(one.arrivalNumber, other.arrivalNumber);
  private static final Comparator<LaneSend> LEAST_TRIED_FIRST =
      Comparator.<LaneSend>comparingInt(send -> send.attempts.count()).thenComparing(OLDEST_FIRST);

  private final PriorityQueue<LaneSend> entries = new PriorityQueue<>(OLDEST_FIRST);
  private int untriedCount;

  boolean isEmpty() {
    return entries.isEmpty();
  }

  /** Whether a message waits for its first attempt. */
  boolean hasUntried() {
    return untriedCount > 0;
  }

  void add(LaneSend send) {
    entries.add(send);
    updateCounts(send, true);
  }

  LaneSend removeOldest() {
    return updateCounts(entries.remove(), false);
  }

  /**
   * Removes the message with the fewest attempts, to use as a probe. So messages take turns, and
   * one that always fails stops no other.
   */
  LaneSend removeLeastTried() {
    LaneSend least = Collections.min(entries, LEAST_TRIED_FIRST);
    entries.remove(least);
    return updateCounts(least, false);
  }

  /** Removes these entries and returns them, the oldest first. */
  List<LaneSend> remove(Predicate<LaneSend> shouldRemove) {
    List<LaneSend> removed = new ArrayList<>();
    entries.removeIf(send -> shouldRemove.test(send) && removed.add(updateCounts(send, false)));
    removed.sort(OLDEST_FIRST);
    return removed;
  }

  private LaneSend updateCounts(LaneSend send, boolean added) {
    if (send.attempts.count() == 0) {
      untriedCount += added ? 1 : -1;
    }
    if (send.queue != null) {
      send.queue.inWaitQueue = added;
    }
    return send;
  }
}
