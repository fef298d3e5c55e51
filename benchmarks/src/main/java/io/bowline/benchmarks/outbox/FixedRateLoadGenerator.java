// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.measure.PreciseWaiter;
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
final class FixedRateLoadGenerator implements AutoCloseable {
  private static final int WORKERS = 8;

  private final ExecutorService threads = Executors.newFixedThreadPool(WORKERS);
  private final long intervalNanos;
  private final boolean hasJitter;

  FixedRateLoadGenerator(int perSecond) {
    this(perSecond, false);
  }

  private FixedRateLoadGenerator(int perSecond, boolean hasJitter) {
    this.intervalNanos = TimeUnit.SECONDS.toNanos(1) / perSecond;
    this.hasJitter = hasJitter;
  }

  /**
   * Runs each task at a random moment of its interval, so that the tasks are not in step with the
   * relay's polls.
   */
  static FixedRateLoadGenerator withJitter(int perSecond) {
    return new FixedRateLoadGenerator(perSecond, true);
  }

  /** Commits the transaction that appends the message with the given number. */
  @FunctionalInterface
  interface MessageTransaction {
    void commitMessage(int number) throws Exception;
  }

  /**
   * Runs one transaction for each message at the fixed rate, and records when it was due and when
   * it was committed.
   */
  void run(MessageLatencyRecorder delays, MessageTransaction work) throws Exception {
    AtomicInteger next = new AtomicInteger();
    long begin = System.nanoTime();
    Callable<Void> worker =
        () -> {
          int number = next.getAndIncrement();
          for (; number < delays.messageCount(); number = next.getAndIncrement()) {
            long due =
                begin
                    + number * intervalNanos
                    + (hasJitter ? ThreadLocalRandom.current().nextLong(intervalNanos) : 0);
            delays.recordDueTime(number, due);
            PreciseWaiter.sleepUntil(due);
            work.commitMessage(number);
            delays.recordCommit(number);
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
