// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Passes the messages of one destination to the producer, one at a time, on a thread that serves no
 * other destination meanwhile: the producer blocks while it has no room for them. Thread-safe.
 */
final class HandOvers {
  private final Executor threads;
  private final Queue<HandOver> waiting = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean running = new AtomicBoolean();

  /** A waiting message. Exactly one of {@link #send} and {@link #giveBack} is called. */
  interface HandOver {
    boolean isWanted();

    void send();

    void giveBack();
  }

  HandOvers(Executor threads) {
    this.threads = threads;
  }

  void add(HandOver one) {
    waiting.add(one);
    if (!running.get() && running.compareAndSet(false, true)) {
      threads.execute(this::run);
    }
  }

  private void run() {
    do {
      for (HandOver one = waiting.poll(); one != null; one = waiting.poll()) {
        if (one.isWanted()) {
          one.send();
        } else {
          one.giveBack();
        }
      }
      running.set(false);
    } while (!waiting.isEmpty() && running.compareAndSet(false, true));
  }

  /** Whether a message has not reached the producer yet. */
  boolean isBusy() {
    return running.get();
  }

  /** Gives back the waiting messages that are no longer wanted, without waiting for the thread. */
  void withdraw() {
    for (HandOver one : List.copyOf(waiting)) {
      if (!one.isWanted() && waiting.remove(one)) {
        one.giveBack();
      }
    }
  }
}
