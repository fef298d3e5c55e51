// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.admission;

import io.bowline.consumer.engine.held.Call;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.consumer.engine.held.KeyQueue;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The queues that wait at the gate, by their places. Guarded by the gate's lock. */
final class WaitQueue {
  /**
   * A call that waits at the gate.
   *
   * @param countsAsGatedKey whether it is among the {@code gatedKeys} of its lane
   */
  record Waiting(
      Call call, Consumer<KeyQueue> wakeAction, boolean fresh, boolean countsAsGatedKey) {
    long placeInWaitQueue() {
      return call.queue.placeAtGate;
    }
  }

  private final NavigableMap<Long, Waiting> freshCallsByPlace = new TreeMap<>();
  private final NavigableMap<Long, Waiting> retriedCallsByPlace = new TreeMap<>();
  private long lastAssignedPlace;

  /** Adds the queue of a call: at the end, or where it stood before it was woken. */
  Waiting add(Call call, Consumer<KeyQueue> wake, boolean isFresh) {
    if (call.queue.placeAtGate == 0) {
      call.queue.placeAtGate = ++lastAssignedPlace;
    }
    Waiting waiting = new Waiting(call, wake, isFresh, !call.firstMessage.attempts.blocksKey());
    (waiting.fresh ? freshCallsByPlace : retriedCallsByPlace)
        .put(waiting.placeInWaitQueue(), waiting);
    call.firstMessage.lane.gatedKeys.addAndGet(waiting.countsAsGatedKey ? 1 : 0);
    return waiting;
  }

  /** Gives a queue that is not in the wait queue a place ahead of all others, for its next call. */
  void reserveFront(KeyQueue queue) {
    lastAssignedPlace++;
    queue.placeAtGate = -lastAssignedPlace;
  }

  void remove(Waiting waiting) {
    (waiting.fresh ? freshCallsByPlace : retriedCallsByPlace).remove(waiting.placeInWaitQueue());
    waiting.call.firstMessage.lane.gatedKeys.addAndGet(waiting.countsAsGatedKey ? -1 : 0);
  }

  /** The call that has waited longest; null if none waits. */
  @Nullable Waiting longestWaiting() {
    boolean isFresh =
        !freshCallsByPlace.isEmpty()
            && (retriedCallsByPlace.isEmpty()
                || freshCallsByPlace.firstKey() < retriedCallsByPlace.firstKey());
    return valueOrNull((isFresh ? freshCallsByPlace : retriedCallsByPlace).firstEntry());
  }

  /**
   * The call with which to probe an open circuit; null if none waits. Messages that have failed
   * stand behind all others.
   *
   * @param newest whether to take the newest message that has not failed, instead of the oldest
   */
  @Nullable Waiting chooseProbe(boolean newest) {
    if (freshCallsByPlace.isEmpty()) {
      return valueOrNull(retriedCallsByPlace.firstEntry());
    }
    return valueOrNull(newest ? freshCallsByPlace.lastEntry() : freshCallsByPlace.firstEntry());
  }

  private static @Nullable Waiting valueOrNull(Map.@Nullable Entry<Long, Waiting> entry) {
    return entry == null ? null : entry.getValue();
  }

  /**
   * The first waiting call whose first message has not failed yet and passes the test; null if
   * there is none.
   */
  @Nullable Waiting findFreshCall(Predicate<InFlightMessage> test) {
    for (Waiting waiting : freshCallsByPlace.values()) {
      if (test.test(waiting.call.firstMessage)) {
        return waiting;
      }
    }
    return null;
  }
}
