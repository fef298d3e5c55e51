// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier;
import io.bowline.rabbitmq.engine.names.TopicLane;
import io.bowline.rabbitmq.engine.send.PublishLane.TimeoutFailureFactory;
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
 * Limited by {@link OutstandingSendLimit} and the number of channels. Thread-safe.
 */
final class PublishLaneScheduler {
  private final Map<TopicLane, PublishLane> lanes = new ConcurrentHashMap<>();
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Deque<PublishLane> scheduledLanes = new ArrayDeque<>();
  private final Supplier<String> waitReason;
  private boolean signalled;
  private volatile boolean closed;

  /**
   * @param waitReason why sends wait, for error messages
   */
  PublishLaneScheduler(Supplier<String> waitReason) {
    this.waitReason = waitReason;
  }

  /** Adds a send to its lane; false after closing. */
  boolean tryAdd(RabbitSend publication) {
    TopicLane name = TopicLane.of(publication.message());
    while (!closed) {
      PublishLane lane = lanes.get(name);
      if (lane == null) {
        lane =
            lanes.computeIfAbsent(
                name, key -> new PublishLane(key, this, publication.acceptedAtNanos()));
      }
      if (lane.tryAdd(publication)) {
        return true;
      }
      if (!closed) {
        lanes.remove(name, lane); // the lane was retired just now
      }
    }
    return false;
  }

  /** When the oldest send without a result was accepted in the lane of this message. */
  OptionalLong oldestAcceptedNanos(Outgoing message) {
    PublishLane lane = lanes.get(TopicLane.of(message));
    return lane == null ? OptionalLong.empty() : lane.oldestAcceptedNanos();
  }

  void schedule(PublishLane lane) {
    lock.lock();
    try {
      scheduledLanes.addLast(lane);
      changed.signal();
    } finally {
      lock.unlock();
    }
  }

  void unschedule(PublishLane lane) {
    lock.lock();
    try {
      scheduledLanes.remove(lane);
    } finally {
      lock.unlock();
    }
  }

  /** Ends the present or next {@link #awaitWork}. */
  void wakePublishingThread() {
    lock.lock();
    try {
      signalled = true;
      changed.signal();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits until a lane is scheduled, {@link #wakePublishingThread} is called, the queue is closed
   * or the timeout has passed. Returns false only if the queue is closed.
   *
   * @param timeout the longest wait, or null for no limit
   */
  boolean awaitWork(@Nullable Duration timeout) {
    lock.lock();
    try {
      long left = timeout == null ? Long.MAX_VALUE : timeout.toNanos();
      while (scheduledLanes.isEmpty() && !signalled && !closed && left > 0) {
        if (timeout == null) {
          changed.await();
        } else {
          left = changed.awaitNanos(left);
        }
      }
    } catch (InterruptedException _) {
      // The interrupt is ignored: only closing ends the publishing thread, on which callbacks
      // of callers may have run.
    } finally {
      signalled = false;
      lock.unlock();
    }
    return !closed;
  }

  /** Removes the next scheduled lane; null if there is none. */
  @Nullable PublishLane pollScheduledLane() {
    lock.lock();
    try {
      return scheduledLanes.pollFirst();
    } finally {
      lock.unlock();
    }
  }

  /** Calls {@link PublishLane#failOverdue} on all lanes, and removes those that hold nothing. */
  void failOverdue(
      long now, long lowestAnsweredSequence, long timeoutNanos, TimeoutFailureFactory timeouts) {
    lanes
        .values()
        .forEach(lane -> lane.failOverdue(now, lowestAnsweredSequence, timeoutNanos, timeouts));
    lanes.values().removeIf(PublishLane::retireIfIdle);
  }

  /** The failure of a send that waited behind a failed one. */
  TransportException behindFailedSendFailure(Outgoing message) {
    return RabbitErrorClassifier.behindFailedSendFailure(message, waitReason.get());
  }

  boolean isClosed() {
    return closed;
  }

  /** Accepts no more sends, and returns those that wait. */
  List<RabbitSend> closeAndDrain() {
    closed = true;
    wakePublishingThread();
    List<RabbitSend> rest = new ArrayList<>();
    lanes.values().forEach(lane -> rest.addAll(lane.removeWaiting()));
    return rest;
  }
}
