// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.admission;

import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The key queues that wait for the gate to admit their handler calls, in the order of their
 * arrival. Guarded by the gate's lock.
 */
final class AdmissionWaitQueue {
  /**
   * A handler call that waits to be admitted.
   *
   * @param isCountedInLane whether it is counted in the {@code keysAwaitingAdmission} of its lane
   */
  record WaitingCall(
      HandlerInvocation call,
      Consumer<KeyQueue> wakeAction,
      boolean isUntried,
      boolean isCountedInLane) {
    long position() {
      return call.queue.admissionWaitPosition;
    }
  }

  private final NavigableMap<Long, WaitingCall> untriedCallsByPosition = new TreeMap<>();
  private final NavigableMap<Long, WaitingCall> retriedCallsByPosition = new TreeMap<>();
  private long lastAssignedPosition;

  /**
   * Adds a handler call that waits for admission: at the end, or at the position that its key queue
   * had before it was woken.
   */
  WaitingCall add(HandlerInvocation call, Consumer<KeyQueue> wake, boolean isUntried) {
    if (call.queue.admissionWaitPosition == 0) {
      call.queue.admissionWaitPosition = ++lastAssignedPosition;
    }
    WaitingCall waiting =
        new WaitingCall(call, wake, isUntried, !call.firstMessage.attempts.blocksKey());
    (waiting.isUntried ? untriedCallsByPosition : retriedCallsByPosition)
        .put(waiting.position(), waiting);
    call.firstMessage.lane.keysAwaitingAdmission.addAndGet(waiting.isCountedInLane ? 1 : 0);
    return waiting;
  }

  /** Gives a queue that is not in the wait queue a place ahead of all others, for its next call. */
  void reserveFront(KeyQueue queue) {
    lastAssignedPosition++;
    queue.admissionWaitPosition = -lastAssignedPosition;
  }

  void remove(WaitingCall waiting) {
    (waiting.isUntried ? untriedCallsByPosition : retriedCallsByPosition)
        .remove(waiting.position());
    waiting.call.firstMessage.lane.keysAwaitingAdmission.addAndGet(
        waiting.isCountedInLane ? -1 : 0);
  }

  /** The call that has waited longest; null if none waits. */
  @Nullable WaitingCall longestWaiting() {
    boolean isFresh =
        !untriedCallsByPosition.isEmpty()
            && (retriedCallsByPosition.isEmpty()
                || untriedCallsByPosition.firstKey() < retriedCallsByPosition.firstKey());
    return valueOrNull((isFresh ? untriedCallsByPosition : retriedCallsByPosition).firstEntry());
  }

  /**
   * The call with which to probe an open circuit; null if none waits. Messages that have failed
   * stand behind all others.
   *
   * @param preferNewest whether to take the newest message that has not failed, instead of the
   *     oldest
   */
  @Nullable WaitingCall chooseProbe(boolean preferNewest) {
    if (untriedCallsByPosition.isEmpty()) {
      return valueOrNull(retriedCallsByPosition.firstEntry());
    }
    return valueOrNull(
        preferNewest ? untriedCallsByPosition.lastEntry() : untriedCallsByPosition.firstEntry());
  }

  private static @Nullable WaitingCall valueOrNull(Map.@Nullable Entry<Long, WaitingCall> entry) {
    return entry == null ? null : entry.getValue();
  }

  /**
   * The first waiting call whose first message has not failed yet and passes the test; null if
   * there is none.
   */
  @Nullable WaitingCall findUntriedCall(Predicate<InFlightMessage> test) {
    for (WaitingCall waiting : untriedCallsByPosition.values()) {
      if (test.test(waiting.call.firstMessage)) {
        return waiting;
      }
    }
    return null;
  }
}
