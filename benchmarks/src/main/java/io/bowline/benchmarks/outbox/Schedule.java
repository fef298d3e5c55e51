// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.measure.Waits;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Threads that run work at a steady rate, or later if they are busy. */
final class Schedule implements AutoCloseable {
  private static final int WORKERS = 8;

  private final ExecutorService threads = Executors.newFixedThreadPool(WORKERS);
  private final long everyNanos;
  private final boolean random;

  Schedule(int perSecond) {
    this(perSecond, false);
  }

  private Schedule(int perSecond, boolean random) {
    this.everyNanos = TimeUnit.SECONDS.toNanos(1) / perSecond;
    this.random = random;
  }

  /** Each piece at a random moment of its interval, so that it is not in step with a poll. */
  static Schedule atRandom(int perSecond) {
    return new Schedule(perSecond, true);
  }

  /** A piece of work. */
  @FunctionalInterface
  interface Work {
    void work(int number) throws Exception;
  }

  /** Runs all the work, and records the times. */
  void run(Delays delays, Work work) throws Exception {
    AtomicInteger next = new AtomicInteger();
    long begin = System.nanoTime();
    Callable<Void> worker =
        () -> {
          int number = next.getAndIncrement();
          for (; number < delays.messages(); number = next.getAndIncrement()) {
            long due =
                begin
                    + number * everyNanos
                    + (random ? ThreadLocalRandom.current().nextLong(everyNanos) : 0);
            delays.due(number, due);
            Waits.until(due);
            work.work(number);
            delays.committed(number);
          }
          return null;
        };
    List<Future<Void>> all = new ArrayList<>();
    for (int i = 0; i < WORKERS; i++) {
      all.add(threads.submit(worker));
    }
    for (Future<Void> each : all) {
      each.get();
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
