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
   * @param counted whether it is among the {@code gatedKeys} of its lane
   */
  record Waiting(Call call, Consumer<KeyQueue> wake, boolean fresh, boolean counted) {
    long place() {
      return call.queue.place;
    }
  }

  private final NavigableMap<Long, Waiting> fresh = new TreeMap<>();
  private final NavigableMap<Long, Waiting> retries = new TreeMap<>();
  private long places;

  /** Adds the queue of a call: at the end, or where it stood before it was woken. */
  Waiting add(Call call, Consumer<KeyQueue> wake, boolean isFresh) {
    if (call.queue.place == 0) {
      call.queue.place = ++places;
    }
    Waiting waiting = new Waiting(call, wake, isFresh, !call.first.attempts.blocksKey());
    (waiting.fresh ? fresh : retries).put(waiting.place(), waiting);
    call.first.lane.gatedKeys.addAndGet(waiting.counted ? 1 : 0);
    return waiting;
  }

  /** Gives a queue that is not in the wait queue a place ahead of all others, for its next call. */
  void reserveFront(KeyQueue queue) {
    places++;
    queue.place = -places;
  }

  void remove(Waiting waiting) {
    (waiting.fresh ? fresh : retries).remove(waiting.place());
    waiting.call.first.lane.gatedKeys.addAndGet(waiting.counted ? -1 : 0);
  }

  /** The call that has waited longest; null if none waits. */
  @Nullable Waiting first() {
    boolean isFresh =
        !fresh.isEmpty() && (retries.isEmpty() || fresh.firstKey() < retries.firstKey());
    return value((isFresh ? fresh : retries).firstEntry());
  }

  /**
   * The call with which to probe an open circuit; null if none waits. Messages that have failed
   * stand behind all others.
   *
   * @param newest whether to take the newest message that has not failed, instead of the oldest
   */
  @Nullable Waiting probe(boolean newest) {
    if (fresh.isEmpty()) {
      return value(retries.firstEntry());
    }
    return value(newest ? fresh.lastEntry() : fresh.firstEntry());
  }

  private static @Nullable Waiting value(Map.@Nullable Entry<Long, Waiting> entry) {
    return entry == null ? null : entry.getValue();
  }

  /**
   * The first waiting call whose first message has not failed yet and passes the test; null if
   * there is none.
   */
  @Nullable Waiting find(Predicate<InFlightMessage> test) {
    for (Waiting waiting : fresh.values()) {
      if (test.test(waiting.call.first)) {
        return waiting;
      }
    }
    return null;
  }
}
