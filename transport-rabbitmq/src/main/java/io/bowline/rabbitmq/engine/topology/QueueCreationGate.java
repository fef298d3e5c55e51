// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Lets the queues of only one topic be created at a time. A broker that is killed leaves those that
 * it was creating dead, which then harms one topic and not all. Thread-safe.
 */
final class QueueCreationGate {
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition idle = lock.newCondition();
  private String currentTopic = "";
  private int runningCreations;

  /** Waits until no queue of another topic is being created. {@link #leave} must follow. */
  void enter(String topic) {
    lock.lock();
    try {
      while (runningCreations > 0 && !currentTopic.equals(topic)) {
        idle.await();
      }
      currentTopic = topic;
      runningCreations++;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new TransportException(
          Verdict.UNKNOWN,
          "Creating the queues of topic " + topic + " was interrupted",
          interrupted);
    } finally {
      lock.unlock();
    }
  }

  void leave() {
    lock.lock();
    try {
      if (--runningCreations == 0) {
        idle.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }
}
