// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The sends of a lane that the client has, in their order. Thread-safe. Sends are added without a
 * lock, and leave from the front after their end.
 */
final class InFlightSendQueue {
  /** Ended sends are removed in groups of so many, which share the cost of the lock. */
  private static final int ENDED_SENDS_PER_SWEEP = 32;

  private final ReentrantLock sweepLock = new ReentrantLock();
  private final AtomicReference<KafkaSend> tail;

  /** The front: a send that has ended, followed by those in flight. */
  private KafkaSend head;

  /**
   * The sends that have ended since the last sweep. An estimate, since concurrent threads may lose
   * an update.
   */
  private int endedSinceSweep;

  InFlightSendQueue(KafkaSend sentinel) {
    head = sentinel;
    tail = new AtomicReference<>(sentinel);
  }

  void add(KafkaSend send) {
    tail.getAndSet(send).next = send;
  }

  /** Whether another send was added after this one. */
  boolean hasSendsAfter(KafkaSend send) {
    return tail.get() != send;
  }

  /** Counts a send that has ended, and at intervals removes ended sends from the front. */
  void onSendEnded() {
    if (++endedSinceSweep >= ENDED_SENDS_PER_SWEEP && sweepLock.tryLock()) {
      try {
        endedSinceSweep = 0;
        dropEndedSends();
      } finally {
        sweepLock.unlock();
      }
    }
  }

  /** The first send that has not ended. */
  @Nullable KafkaSend oldestInFlight() {
    sweepLock.lock();
    try {
      return dropEndedSends();
    } finally {
      sweepLock.unlock();
    }
  }

  /** Whether a send that has not ended meets a condition. */
  boolean hasSendMatching(Predicate<KafkaSend> condition) {
    sweepLock.lock();
    try {
      for (KafkaSend send = dropEndedSends(); send != null; send = send.next) {
        if (!send.isDone() && condition.test(send)) {
          return true;
        }
      }
      return false;
    } finally {
      sweepLock.unlock();
    }
  }

  private @Nullable KafkaSend dropEndedSends() {
    KafkaSend front = head;
    KafkaSend next = front.next;
    while (next != null && next.isDone()) {
      front.next = null; // an old future must not keep all later sends reachable
      front = next;
      next = front.next;
    }
    head = front;
    return next;
  }
}
