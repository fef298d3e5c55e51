// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.send;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes items to one thread in batches: waking a thread costs more than handling an item, so one
 * wake-up serves all that arrive until the thread is done. The queue is bounded by the send window.
 * Thread-safe; items are handled one at a time, in order.
 */
final class BatchingExecutor<T> {
  private static final Logger log = LoggerFactory.getLogger(BatchingExecutor.class);

  /** After this many items more are likely to follow: worth a short wait. */
  private static final int BUSY_THRESHOLD_ITEMS = 16;

  /** How long a busy thread waits for more items before it becomes idle: 50 µs. */
  private static final long LINGER_NANOS = 50_000;

  private final Queue<T> items = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean running = new AtomicBoolean();
  private final Executor thread;
  private final Consumer<T> itemHandler;

  /**
   * Whether the thread handled many items after its last wake-up. If so, it waits briefly for more
   * from the first item of its next wake-up on. On a loaded machine it displaces the adding thread,
   * and would otherwise be woken for every few items.
   */
  private volatile boolean wasBusy;

  BatchingExecutor(Executor thread, Consumer<T> itemHandler) {
    this.thread = thread;
    this.itemHandler = itemHandler;
  }

  void add(T item) {
    items.add(item);
    if (!running.get() && running.compareAndSet(false, true)) {
      thread.execute(this::drainUntilIdle);
    }
  }

  private void drainUntilIdle() {
    do {
      int done = 0;
      for (int some = drainItems(); some > 0; some = drainItems()) {
        done += some;
        if (done >= BUSY_THRESHOLD_ITEMS || wasBusy) {
          LockSupport.parkNanos(LINGER_NANOS);
        }
      }
      wasBusy = done >= BUSY_THRESHOLD_ITEMS;
      running.set(false);
      // This thread also handles items that were added since its last check, unless another
      // task has been started for them.
    } while (!items.isEmpty() && running.compareAndSet(false, true));
  }

  private int drainItems() {
    int count = 0;
    for (T item = items.poll(); item != null; item = items.poll()) {
      handleItem(item);
      count++;
    }
    return count;
  }

  private void handleItem(T item) {
    try {
      itemHandler.accept(item);
    } catch (RuntimeException | Error failure) {
      log.error("One item failed; the others continue", failure);
    }
  }
}
