// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Counts the outcomes of one contestant. Thread-safe. */
final class Tally {
  private static final long CHECK_INTERVAL_NANOS = Duration.ofNanos(100_000).toNanos();

  private final LongAdder confirmed = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final AtomicReference<@Nullable Throwable> firstFailure = new AtomicReference<>();

  void confirmed() {
    confirmed.increment();
  }

  void failed(Throwable failure) {
    failed.increment();
    firstFailure.compareAndSet(null, failure);
  }

  /** Records an outcome in the form of futures and callbacks. */
  void outcome(@Nullable Throwable failure) {
    if (failure == null) {
      confirmed();
    } else {
      failed(failure);
    }
  }

  long outcomes() {
    return confirmed.sum() + failed.sum();
  }

  /**
   * Waits until this many outcomes were recorded since the tally was created.
   *
   * @throws IllegalStateException if that takes too long, or if a send failed, since results with
   *     failures are meaningless
   */
  void await(long wanted, Duration longest) {
    long end = System.nanoTime() + longest.toNanos();
    while (outcomes() < wanted && System.nanoTime() < end) {
      LockSupport.parkNanos(CHECK_INTERVAL_NANOS);
    }
    if (outcomes() != wanted || failed.sum() > 0) {
      throw new IllegalStateException(
          "%d messages were sent, %d confirmed, %d failed, within %s; the first failure follows"
              .formatted(wanted, confirmed.sum(), failed.sum(), longest),
          firstFailure.get());
    }
  }
}
