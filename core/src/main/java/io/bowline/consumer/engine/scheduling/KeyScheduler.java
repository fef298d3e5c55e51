// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Decides which message is next: one at a time for each key, in the order of arrival, and any
 * number of keys in parallel. Each message without a key is a queue of its own. For batches of one
 * key, such messages of a lane share a queue. It has no threads and no clock. Thread-safe.
 */
public final class KeyScheduler {
  private final Map<String, KeyQueue> queuesByKey = new HashMap<>();
  private final ReentrantLock lock = new ReentrantLock();
  private final int maxBatchSize;

  /**
   * Creates a scheduler without messages.
   *
   * @param maxBatchSize the most messages of a batch; 1 for no batches
   */
  public KeyScheduler(int maxBatchSize) {
    this.maxBatchSize = maxBatchSize;
  }

  /**
   * Adds messages in the order of their arrival; returns the queues that were idle and must run
   * now.
   */
  public List<KeyQueue> add(List<InFlightMessage> arrived) {
    List<KeyQueue> idle = new ArrayList<>();
    lock.lock();
    try {
      for (InFlightMessage inFlight : arrived) {
        add(inFlight).ifPresent(idle::add);
      }
    } finally {
      lock.unlock();
    }
    return idle;
  }

  /** Adds a message; returns its queue if it was idle and must run now. */
  public Optional<KeyQueue> add(InFlightMessage inFlight) {
    String key = inFlight.queueKey();
    if (key == null) {
      return addUnkeyed(inFlight);
    }
    lock.lock();
    try {
      KeyQueue queue = queuesByKey.get(key);
      boolean idle = queue == null;
      if (queue == null) {
        queue = new KeyQueue(key, inFlight.lane);
        queuesByKey.put(key, queue);
      } else if (!queue.messages.isEmpty() && queue.messages.getLast().lane != inFlight.lane) {
        queue.dropRevokedMessages();
      }
      queue.lane = inFlight.lane;
      queue.messages.add(inFlight);
      boolean woken = queue.isPausedOnRevokedMessage() || queue.tryMoveNewestBeforeDeferred();
      if (woken) {
        queue.paused = false;
      }
      return idle || woken ? Optional.of(queue) : Optional.empty();
    } finally {
      lock.unlock();
    }
  }

  private Optional<KeyQueue> addUnkeyed(InFlightMessage inFlight) {
    KeyQueue fresh = new KeyQueue(null, inFlight.lane);
    fresh.messages.add(inFlight);
    if (maxBatchSize == 1) {
      return Optional.of(fresh);
    }
    lock.lock();
    try {
      KeyQueue gathering = inFlight.lane.unkeyedBatchQueue;
      if (gathering != null && gathering.messages.size() < maxBatchSize) {
        gathering.messages.add(inFlight);
        return Optional.empty();
      }
      inFlight.lane.unkeyedBatchQueue = fresh;
      return Optional.of(fresh);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Creates a queue of only these messages, which later messages of their key do not join.
   *
   * @param schedulingLane the lane among whose queues it waits for a handler
   */
  public KeyQueue createDetachedQueue(
      List<InFlightMessage> messages, AssignedLaneState schedulingLane) {
    KeyQueue queue = new KeyQueue(null, schedulingLane);
    queue.messages.addAll(messages);
    return queue;
  }

  /**
   * The first messages of a queue that came by the lane of its front; they stay in it. The front is
   * included whatever the limits.
   */
  public List<InFlightMessage> peekFirstMessages(KeyQueue queue, int maxMessages, long maxBytes) {
    lock.lock();
    try {
      List<InFlightMessage> first = new ArrayList<>();
      long left = maxBytes;
      for (InFlightMessage inFlight : queue.messages) {
        left -= inFlight.sizeBytes;
        if (!first.isEmpty()
            && (first.size() >= maxMessages
                || left < 0
                || inFlight.lane != first.getFirst().lane)) {
          break;
        }
        first.add(inFlight);
      }
      return first;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Pauses the queue before its front; returns a number for {@link #resume}, or empty if it must
   * run now.
   */
  public OptionalInt pause(KeyQueue queue) {
    lock.lock();
    try {
      queue.paused = true;
      queue.endPriority();
      if (queue.isPausedOnRevokedMessage() || queue.tryContinueWithoutPause()) {
        queue.paused = false;
        return OptionalInt.empty();
      }
      return OptionalInt.of(queue.beginNumberedPause());
    } finally {
      lock.unlock();
    }
  }

  /** Ends this pause; false if the queue has run for another reason meanwhile. */
  public boolean resume(KeyQueue queue, int pauseNumber) {
    lock.lock();
    try {
      return queue.resume(pauseNumber);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Defers the front behind other messages of its key: the next one that was not deferred becomes
   * the front.
   *
   * @return false if there is none, or with batches: then the front must wait
   */
  public boolean tryDeferFront(KeyQueue queue) {
    lock.lock();
    try {
      return maxBatchSize == 1 && queue.tryDeferFront();
    } finally {
      lock.unlock();
    }
  }

  /** The message to process; null if the queue has become idle. */
  public @Nullable InFlightMessage front(KeyQueue queue) {
    lock.lock();
    try {
      return peekFrontAndUpdateQueue(queue);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Removes the front and the finished messages behind it; returns the next message as {@link
   * #front} does.
   */
  public @Nullable InFlightMessage advanceToNextMessage(KeyQueue queue) {
    lock.lock();
    try {
      do {
        queue.messages.remove();
      } while (!queue.messages.isEmpty() && queue.messages.element().isDone());
      queue.clearDeferrals();
      return peekFrontAndUpdateQueue(queue);
    } finally {
      lock.unlock();
    }
  }

  private @Nullable InFlightMessage peekFrontAndUpdateQueue(KeyQueue queue) {
    InFlightMessage front = queue.messages.peek();
    queue.lengthAtLastTake = queue.messages.size();
    queue.hasFallenBehindLane = front != null && front.lane.hasOvertaken(front);
    if (front == null) {
      queue.endPriority();
    }
    if (front == null && queue.key != null) {
      queuesByKey.remove(queue.key);
    }
    if (front != null && front.lane.unkeyedBatchQueue == queue) {
      // Messages that arrive from now on are too late for this batch.
      front.lane.unkeyedBatchQueue = null;
    }
    return front;
  }

  /** Removes the front, which is done. */
  public void removeFront(KeyQueue queue) {
    lock.lock();
    try {
      queue.messages.remove();
      queue.clearDeferrals();
    } finally {
      lock.unlock();
    }
  }

  /** Resets a queue after an internal failure; returns its front, if it has one. */
  public @Nullable InFlightMessage resetAfterEngineFailure(KeyQueue queue) {
    lock.lock();
    try {
      queue.paused = false;
      queue.allMessagesDeferred = false;
      return queue.messages.peek();
    } finally {
      lock.unlock();
    }
  }
}
