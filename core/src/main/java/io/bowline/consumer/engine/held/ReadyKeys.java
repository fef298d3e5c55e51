// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.held;

import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The queues that wait for a handler, in their {@linkplain LaneTurns turns}. Keys whose last call
 * failed wait apart: they take turns with the others and leave them a quarter of the handlers,
 * since failing calls are often slow. It has no threads and no clock. Thread-safe.
 *
 * <p>Threads are woken one at a time: each that takes a queue wakes the next one if more wait. So
 * waking costs the polling thread little, and quick handlers wake few threads.
 */
public final class ReadyKeys {
  private final ReentrantLock lock = new ReentrantLock();

  private final LaneTurns healthy;
  private final LaneTurns failing;
  private final int mostFailing;
  private final boolean countsCalls;
  private Runnable wake = () -> {};
  private int free;
  private int runningFailing;
  private boolean failingIsNext;
  private boolean waking;
  private volatile boolean waiting;

  /**
   * Starts with no queue waiting.
   *
   * @param concurrency the most running calls
   * @param countsCalls whether the limit is enforced here, for calls that occupy no thread
   */
  public ReadyKeys(int concurrency, boolean countsCalls) {
    this.healthy = new LaneTurns(lane -> lane.ready, concurrency);
    this.failing = new LaneTurns(lane -> lane.readyAfterFailure, concurrency);
    this.mostFailing = Math.max(1, (int) (concurrency * 3L / 4));
    this.countsCalls = countsCalls;
    this.free = concurrency;
  }

  /** Sets what makes a thread call {@code take(true)}, before the first queue is added. */
  public void wakeBy(Runnable wake) {
    this.wake = wake;
  }

  /**
   * Adds queues, each behind the others of its lane unless it {@linkplain #mayGoFirst may go
   * first}.
   */
  public void add(List<KeyQueue> queues) {
    lock.lock();
    try {
      queues.forEach(this::append);
    } finally {
      unlockAndWake();
    }
  }

  private void append(KeyQueue queue) {
    LaneMessages lane = queue.lane;
    queue.endCatchingUp();
    if (queue.overtaken && !queue.isFailing() && mayGoFirst(lane)) {
      queue.catchUp(lane);
      lane.firstInARow++;
      healthy.addFirst(queue, lane);
    } else {
      (queue.isFailing() ? failing : healthy).add(queue, lane);
    }
    if (!waiting) {
      waiting = true;
    }
  }

  /**
   * With equal turns a key with more messages than the others falls ever further behind, and a
   * broker with one position for each lane redelivers all that was handled ahead of it. So
   * overtaken keys go first in their lane. As they may be slow, they get at most half of its
   * running calls, and only while its other keys get turns too, which they do not if those calls
   * hang.
   */
  private static boolean mayGoFirst(LaneMessages lane) {
    int otherCalls = lane.running();
    return 2 * lane.catchingUp.get() < otherCalls && lane.firstInARow <= otherCalls;
  }

  /**
   * The next queue, which then belongs to the caller; null if none may run. Each must be followed
   * by {@link #ended}.
   *
   * @param woken whether this is the first call of a thread that was woken
   */
  public @Nullable KeyQueue take(boolean woken) {
    lock.lock();
    try {
      waking &= !woken;
      if (!mayRun()) {
        return null;
      }
      boolean retries = mayRetry() && (failingIsNext || healthy.isEmpty());
      KeyQueue queue = (retries ? failing : healthy).remove();
      failingIsNext = !retries;
      runningFailing += retries ? 1 : 0;
      queue.takenAsFailing = retries;
      LaneMessages lane = queue.lane;
      if (lane.firstInARow > 0 && !retries && !queue.catchesUp()) {
        lane.firstInARow = 0;
      }
      if (healthy.isEmpty() && failing.isEmpty()) {
        waiting = false;
      }
      free -= countsCalls ? 1 : 0;
      return queue;
    } finally {
      unlockAndWake();
    }
  }

  /**
   * The next queue of this lane, to share a turn that the caller has taken; null if there is none.
   *
   * @param asFailing the {@link KeyQueue#takenAsFailing} of that turn
   */
  public @Nullable KeyQueue takeMore(LaneMessages lane, boolean asFailing) {
    lock.lock();
    try {
      KeyQueue queue = (asFailing ? failing : healthy).poll(lane);
      if (healthy.isEmpty() && failing.isEmpty()) {
        waiting = false;
      }
      return queue;
    } finally {
      lock.unlock();
    }
  }

  /** Reverses {@link #takeMore}: the queue is the next one of that lane again. */
  public void putBack(KeyQueue queue, LaneMessages lane) {
    lock.lock();
    try {
      (queue.isFailing() ? failing : healthy).addFirst(queue, lane);
      waiting = true;
    } finally {
      unlockAndWake();
    }
  }

  /**
   * The turn of a queue has ended; the caller then calls {@link #take} or {@link #leave}.
   *
   * @param asFailing its {@link KeyQueue#takenAsFailing} when it was taken
   */
  public void ended(boolean asFailing) {
    if (countsCalls || asFailing) {
      lock.lock();
      try {
        free += countsCalls ? 1 : 0;
        runningFailing -= asFailing ? 1 : 0;
      } finally {
        lock.unlock();
      }
    }
  }

  /** The calling thread takes no more queues, so another thread is woken if any wait. */
  public void leave() {
    lock.lock();
    unlockAndWake();
  }

  /** Whether any queue waits; this costs one volatile read. */
  public boolean anyWaits() {
    return waiting;
  }

  private boolean mayRun() {
    return free > 0 && (!healthy.isEmpty() || mayRetry());
  }

  private boolean mayRetry() {
    return !failing.isEmpty() && runningFailing < mostFailing;
  }

  private void unlockAndWake() {
    boolean wakes = !waking && mayRun();
    waking |= wakes;
    lock.unlock();
    if (wakes) {
      wake.run();
    }
  }
}
