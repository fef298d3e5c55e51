// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The queues that wait for a handler, in their {@linkplain LaneRoundRobinQueue turns}. Keys whose
 * last call failed wait apart: they take turns with the others and leave them a quarter of the
 * handlers, since failing calls are often slow. It has no threads and no clock. Thread-safe.
 *
 * <p>Threads are woken one at a time: each that takes a queue wakes the next one if more wait. So
 * waking costs the polling thread little, and quick handlers wake few threads.
 */
public final class ReadyKeyDispatcher {
  private final ReentrantLock lock = new ReentrantLock();

  private final LaneRoundRobinQueue healthyQueues;
  private final LaneRoundRobinQueue failingQueues;
  private final IntSupplier concurrency;
  private final boolean enforcesConcurrency;
  private Runnable wakeAction = () -> {};
  private int usedCallSlots;
  private int runningFailingKeys;
  private boolean takesFailingQueueNext;
  private boolean wakeUpPending;
  private volatile boolean anyQueueWaiting;

  /**
   * Starts with no queue waiting.
   *
   * @param concurrency the most running calls
   * @param enforcesConcurrency whether the limit is enforced here, for calls that occupy no thread
   */
  public ReadyKeyDispatcher(IntSupplier concurrency, boolean enforcesConcurrency) {
    this.healthyQueues = new LaneRoundRobinQueue(lane -> lane.readyQueues, concurrency);
    this.failingQueues = new LaneRoundRobinQueue(lane -> lane.readyFailingQueues, concurrency);
    this.concurrency = concurrency;
    this.enforcesConcurrency = enforcesConcurrency;
  }

  /** Sets what makes a thread call {@code take(true)}, before the first queue is added. */
  public void setWakeAction(Runnable wake) {
    this.wakeAction = wake;
  }

  /**
   * Adds queues, each behind the others of its lane unless it {@linkplain #canPrioritizeAnotherKey
   * may go first}.
   */
  public void add(List<KeyQueue> queues) {
    lock.lock();
    try {
      queues.forEach(this::enqueueInLane);
    } finally {
      unlockAndWake();
    }
  }

  private void enqueueInLane(KeyQueue queue) {
    AssignedLaneState lane = queue.lane;
    queue.endPriority();
    if (queue.hasFallenBehindLane && !queue.isFailing() && canPrioritizeAnotherKey(lane)) {
      queue.beginPriority(lane);
      lane.consecutivePrioritizedRuns++;
      healthyQueues.addFirst(queue, lane);
    } else {
      (queue.isFailing() ? failingQueues : healthyQueues).add(queue, lane);
    }
    if (!anyQueueWaiting) {
      anyQueueWaiting = true;
    }
  }

  /**
   * Whether one more key that has fallen behind may run before the other keys of its lane. Without
   * that, a busy key falls ever further behind, and a broker with one position for each lane
   * redelivers all that was handled ahead of it. Such keys may be slow, so they get at most half of
   * the lane's running calls, and only while its other keys run too.
   */
  private static boolean canPrioritizeAnotherKey(AssignedLaneState lane) {
    int otherCalls = lane.runningCount();
    return 2 * lane.prioritizedKeyCount.get() < otherCalls
        && lane.consecutivePrioritizedRuns <= otherCalls;
  }

  /**
   * The next queue, which then belongs to the caller; null if none may run. Each must be followed
   * by {@link #onQueueRunEnded}.
   *
   * @param wasJustWoken whether this is the first call of a thread that was woken
   */
  public @Nullable KeyQueue takeNextQueue(boolean wasJustWoken) {
    lock.lock();
    try {
      wakeUpPending &= !wasJustWoken;
      if (!canRunAnyQueue()) {
        return null;
      }
      boolean retries = canRunFailingQueue() && (takesFailingQueueNext || healthyQueues.isEmpty());
      KeyQueue queue = (retries ? failingQueues : healthyQueues).removeNextQueue();
      takesFailingQueueNext = !retries;
      runningFailingKeys += retries ? 1 : 0;
      queue.usesFailingKeySlot = retries;
      AssignedLaneState lane = queue.lane;
      if (lane.consecutivePrioritizedRuns > 0 && !retries && !queue.isPrioritized()) {
        lane.consecutivePrioritizedRuns = 0;
      }
      if (healthyQueues.isEmpty() && failingQueues.isEmpty()) {
        anyQueueWaiting = false;
      }
      usedCallSlots += enforcesConcurrency ? 1 : 0;
      return queue;
    } finally {
      unlockAndWake();
    }
  }

  /**
   * Takes the next waiting key queue of this lane, to add its messages to the caller's batch; null
   * if there is none.
   *
   * @param usesFailingKeySlot the {@link KeyQueue#usesFailingKeySlot} of the queue that began the
   *     batch
   */
  public @Nullable KeyQueue takeQueueForBatch(AssignedLaneState lane, boolean usesFailingKeySlot) {
    lock.lock();
    try {
      KeyQueue queue = (usesFailingKeySlot ? failingQueues : healthyQueues).poll(lane);
      if (healthyQueues.isEmpty() && failingQueues.isEmpty()) {
        anyQueueWaiting = false;
      }
      return queue;
    } finally {
      lock.unlock();
    }
  }

  /** Reverses {@link #takeQueueForBatch}: the queue is the next one of that lane again. */
  public void putBack(KeyQueue queue, AssignedLaneState lane) {
    lock.lock();
    try {
      (queue.isFailing() ? failingQueues : healthyQueues).addFirst(queue, lane);
      anyQueueWaiting = true;
    } finally {
      unlockAndWake();
    }
  }

  /**
   * Frees the handler slot that a key queue has used. The caller then calls {@link #takeNextQueue}
   * or {@link #handOverToOtherThread}.
   *
   * @param usedFailingKeySlot its {@link KeyQueue#usesFailingKeySlot} when it was taken
   */
  public void onQueueRunEnded(boolean usedFailingKeySlot) {
    if (enforcesConcurrency || usedFailingKeySlot) {
      lock.lock();
      try {
        usedCallSlots -= enforcesConcurrency ? 1 : 0;
        runningFailingKeys -= usedFailingKeySlot ? 1 : 0;
      } finally {
        lock.unlock();
      }
    }
  }

  /** The calling thread takes no more queues, so another thread is woken if any wait. */
  public void handOverToOtherThread() {
    lock.lock();
    unlockAndWake();
  }

  /** The healthy queues that are next. They keep their places. */
  List<KeyQueue> peekNextQueues(int max) {
    lock.lock();
    try {
      return healthyQueues.peekNextQueues(max);
    } finally {
      lock.unlock();
    }
  }

  /** Whether any queue waits; this costs one volatile read. */
  public boolean hasWaitingQueue() {
    return anyQueueWaiting;
  }

  private boolean canRunAnyQueue() {
    return usedCallSlots < concurrency.getAsInt()
        && (!healthyQueues.isEmpty() || canRunFailingQueue());
  }

  private boolean canRunFailingQueue() {
    return !failingQueues.isEmpty()
        && runningFailingKeys < Math.max(1, concurrency.getAsInt() * 3L / 4);
  }

  private void unlockAndWake() {
    boolean wakes = !wakeUpPending && canRunAnyQueue();
    wakeUpPending |= wakes;
    lock.unlock();
    if (wakes) {
      wakeAction.run();
    }
  }
}
