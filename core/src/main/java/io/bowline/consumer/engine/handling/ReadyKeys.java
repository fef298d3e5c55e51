// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.handling;

import io.bowline.consumer.engine.LaneMessages;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The queues that wait for a handler. Lanes take turns, and so do the keys of a lane. A lane that
 * occupies its share of the handlers is passed over while others wait, so that slow calls of one
 * lane do not slow down the others. It has no threads and no clock. Thread-safe.
 *
 * <p>Threads are woken one at a time: each that takes a queue wakes the next one if more wait. So
 * waking costs the polling thread little, and quick handlers wake few threads.
 */
final class ReadyKeys {
  private final ReentrantLock lock = new ReentrantLock();

  /** The lanes with waiting queues, the next one first. */
  private final Deque<LaneMessages> lanes = new ArrayDeque<>();

  private final int concurrency;
  private final boolean countsCalls;
  private final Runnable wake;
  private int free;
  private boolean waking;
  private volatile boolean waiting;

  /**
   * @param concurrency the most running calls
   * @param countsCalls whether the limit is kept here, for calls that occupy no thread: then each
   *     queue that is taken must be followed by {@link #ended}
   * @param wake makes a thread call {@code take(true)}
   */
  ReadyKeys(int concurrency, boolean countsCalls, Runnable wake) {
    this.concurrency = concurrency;
    this.countsCalls = countsCalls;
    this.wake = wake;
    this.free = concurrency;
  }

  /** Adds queues, each behind the others of its lane. */
  void add(List<KeyQueue> queues) {
    lock.lock();
    try {
      queues.forEach(this::append);
    } finally {
      unlockAndWake();
    }
  }

  private void append(KeyQueue queue) {
    LaneMessages lane = queue.lane;
    if (lane.ready.isEmpty()) {
      lanes.add(lane);
    }
    lane.ready.add(queue);
    lane.readyKeys.setRelease(lane.ready.size());
    if (!waiting) {
      waiting = true;
    }
  }

  /**
   * The next queue, which then belongs to the caller; null if none may run.
   *
   * @param woken whether this is the first call of a thread that was woken
   */
  @Nullable KeyQueue take(boolean woken) {
    lock.lock();
    try {
      waking &= !woken;
      if (!mayRun()) {
        return null;
      }
      LaneMessages lane = nextLane();
      KeyQueue queue = lane.ready.remove();
      lane.readyKeys.setRelease(lane.ready.size());
      if (!lane.ready.isEmpty()) {
        lanes.add(lane);
      } else if (lanes.isEmpty()) {
        waiting = false;
      }
      free -= countsCalls ? 1 : 0;
      return queue;
    } finally {
      unlockAndWake();
    }
  }

  private LaneMessages nextLane() {
    int count = lanes.size();
    for (int i = 1; i < count && (long) lanes.element().running() * count >= concurrency; i++) {
      lanes.add(lanes.remove());
    }
    return lanes.remove();
  }

  /** The call for a queue that was taken has ended; the caller then calls {@link #take}. */
  void ended() {
    if (countsCalls) {
      lock.lock();
      try {
        free++;
      } finally {
        lock.unlock();
      }
    }
  }

  /** The caller takes no more: wakes another thread if queues wait. */
  void leave() {
    lock.lock();
    unlockAndWake();
  }

  /** Whether any queue waits; this costs one volatile read. */
  boolean anyWaits() {
    return waiting;
  }

  private boolean mayRun() {
    return free > 0 && !lanes.isEmpty();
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
