// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.producer.engine.lane.LaneSend.State;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the messages of a lane in the order of their arrival, whatever their keys. The next one may
 * go when the last one was handed over and no earlier one is being retried. Bounded by the window,
 * and guarded by the lock of its lane.
 */
final class LaneOrder {
  private final Deque<LaneSend> waiting = new ArrayDeque<>();
  private final Deque<LaneSend> retried = new ArrayDeque<>();
  private @Nullable LaneSend last;

  void add(LaneSend send) {
    waiting.add(send);
  }

  /** Holds back all waiting messages until this one has ended. */
  void retries(LaneSend send) {
    if (send.attempts.count() == 1) {
      retried.add(send);
    }
  }

  /** Removes the first message if it may go, or if it is too late for it; otherwise null. */
  @Nullable LaneSend next(Predicate<LaneSend> late) {
    while (!retried.isEmpty() && hasEnded(retried.element())) {
      retried.remove();
    }
    if (retried.isEmpty() && (last == null || last.state != State.WAITING)) {
      last = waiting.poll();
      return last;
    }
    return !waiting.isEmpty() && late.test(waiting.element()) ? waiting.remove() : null;
  }

  private static boolean hasEnded(LaneSend send) {
    return send.state == State.OVER || !send.unresolved;
  }
}
