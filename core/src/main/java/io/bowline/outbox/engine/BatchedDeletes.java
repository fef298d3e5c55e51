// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.outbox.LaneLease;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Deletes confirmed messages of all lanes together: those confirmed during one transaction are
 * deleted by the next, so that few messages in many lanes do not need as many transactions.
 * Thread-safe.
 */
final class BatchedDeletes {
  private final ConfirmedNumbers numbers;
  private final Executor threads;
  private final Queue<Part> waiting = new ConcurrentLinkedQueue<>();
  private final AtomicInteger signals = new AtomicInteger();

  BatchedDeletes(ConfirmedNumbers numbers, Executor threads) {
    this.numbers = numbers;
    this.threads = threads;
  }

  /**
   * The confirmed messages of a lane; there is one such part of a lane at a time.
   *
   * @param messages their ids, by the ids of their rows
   */
  record Part(LaneLease lease, Map<Long, String> messages, Listener listener) {}

  /** Receives the result. */
  @FunctionalInterface
  interface Listener {
    /**
     * The transaction has ended.
     *
     * @param held whether this relay still has the lane; if not, nothing was deleted
     * @param failure of the store, after which it is unknown whether the messages were deleted;
     *     null for none
     */
    void ended(boolean held, @Nullable Throwable failure);
  }

  void add(Part part) {
    waiting.add(part);
    if (signals.getAndIncrement() == 0) {
      threads.execute(this::run);
    }
  }

  private void run() {
    int seen = signals.get();
    List<Part> parts = new ArrayList<>();
    for (Part part = waiting.poll(); part != null; part = waiting.poll()) {
      parts.add(part);
    }
    finish(parts);
    if (!signals.compareAndSet(seen, 0)) {
      signals.set(1);
      threads.execute(this::run);
    }
  }

  private void finish(List<Part> parts) {
    Map<LaneLease, Map<Long, String>> all = new HashMap<>();
    parts.forEach(part -> all.put(part.lease, part.messages));
    try {
      Set<LaneLease> lost = all.isEmpty() ? Set.of() : numbers.recordAndFinish(all);
      parts.forEach(part -> part.listener.ended(!lost.contains(part.lease), null));
    } catch (RuntimeException | Error failure) {
      parts.forEach(part -> part.listener.ended(true, failure));
    }
  }
}
