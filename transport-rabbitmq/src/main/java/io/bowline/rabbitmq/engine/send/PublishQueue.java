// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import io.bowline.rabbitmq.engine.connect.RabbitVerdicts;
import io.bowline.rabbitmq.engine.names.TopicLane;
import io.bowline.rabbitmq.engine.send.PublishLane.Timeouts;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The lanes that have sends or a channel, and the order in which the publishing thread serves them.
 * Limited by {@link Outstanding} and the number of channels. Thread-safe.
 */
final class PublishQueue {
  private final Map<TopicLane, PublishLane> lanes = new ConcurrentHashMap<>();
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Deque<PublishLane> scheduled = new ArrayDeque<>();
  private final Supplier<String> trouble;
  private boolean signalled;
  private volatile boolean closed;

  /**
   * @param trouble why sends wait, for error messages
   */
  PublishQueue(Supplier<String> trouble) {
    this.trouble = trouble;
  }

  /** Adds a send to its lane; false after closing. */
  boolean add(Publication publication) {
    TopicLane name = TopicLane.of(publication.message());
    while (!closed) {
      PublishLane lane = lanes.get(name);
      if (lane == null) {
        lane = lanes.computeIfAbsent(name, key -> new PublishLane(key, this, publication.came()));
      }
      if (lane.add(publication)) {
        return true;
      }
      if (!closed) {
        lanes.remove(name, lane); // the lane was retired just now
      }
    }
    return false;
  }

  /** When the oldest send without a result was accepted in the lane of this message. */
  OptionalLong oldest(Outgoing message) {
    PublishLane lane = lanes.get(TopicLane.of(message));
    return lane == null ? OptionalLong.empty() : lane.oldest();
  }

  void schedule(PublishLane lane) {
    lock.lock();
    try {
      scheduled.addLast(lane);
      changed.signal();
    } finally {
      lock.unlock();
    }
  }

  void unschedule(PublishLane lane) {
    lock.lock();
    try {
      scheduled.remove(lane);
    } finally {
      lock.unlock();
    }
  }

  /** Ends the present or next {@link #await}. */
  void signal() {
    lock.lock();
    try {
      signalled = true;
      changed.signal();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits until a lane is scheduled; false once this is closed.
   *
   * @param longest null for no limit
   */
  boolean await(@Nullable Duration longest) {
    lock.lock();
    try {
      long left = longest == null ? Long.MAX_VALUE : longest.toNanos();
      while (scheduled.isEmpty() && !signalled && !closed && left > 0) {
        if (longest == null) {
          changed.await();
        } else {
          left = changed.awaitNanos(left);
        }
      }
    } catch (InterruptedException e) {
      // The interrupt is ignored: only closing ends the publishing thread, on which callbacks
      // of callers may have run.
    } finally {
      signalled = false;
      lock.unlock();
    }
    return !closed;
  }

  /** Removes the next scheduled lane; null if there is none. */
  @Nullable PublishLane next() {
    lock.lock();
    try {
      return scheduled.pollFirst();
    } finally {
      lock.unlock();
    }
  }

  /** Calls {@link PublishLane#failLate} on all lanes, and removes those that hold nothing. */
  void failLate(long now, long answered, long patience, Timeouts timeouts) {
    lanes.values().forEach(lane -> lane.failLate(now, answered, patience, timeouts));
    lanes.values().removeIf(PublishLane::retire);
  }

  /** The failure of a send that waited behind a failed one. */
  TransportException behind(Outgoing message) {
    return RabbitVerdicts.behind(message, trouble.get());
  }

  boolean isClosed() {
    return closed;
  }

  /** Accepts no more sends, and returns those that wait. */
  List<Publication> close() {
    closed = true;
    signal();
    List<Publication> rest = new ArrayList<>();
    lanes.values().forEach(lane -> rest.addAll(lane.removeWaiting()));
    return rest;
  }
}
