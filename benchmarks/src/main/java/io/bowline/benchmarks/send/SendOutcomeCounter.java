// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.measure.PreciseWaiter;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** Counts the outcomes of one contestant. Thread-safe. */
final class SendOutcomeCounter {
  private static final Duration CHECK_INTERVAL = Duration.ofNanos(100_000);

  private final LongAdder confirmedCount = new LongAdder();
  private final LongAdder failedCount = new LongAdder();
  private final AtomicReference<@Nullable Throwable> firstFailure = new AtomicReference<>();

  void recordConfirm() {
    confirmedCount.increment();
  }

  void recordConfirms(int count) {
    confirmedCount.add(count);
  }

  void recordFailure(Throwable failure) {
    failedCount.increment();
    firstFailure.compareAndSet(null, failure);
  }

  /** Records a confirm if the failure is null, and the failure otherwise. */
  void recordOutcome(@Nullable Throwable failure) {
    if (failure == null) {
      recordConfirm();
    } else {
      recordFailure(failure);
    }
  }

  long outcomeCount() {
    return confirmedCount.sum() + failedCount.sum();
  }

  /**
   * Waits until this many outcomes were recorded since this counter was created.
   *
   * @throws IllegalStateException if that takes too long, or if a send failed, since results with
   *     failures are meaningless
   */
  void awaitAllConfirmed(long expectedCount, Duration timeout) {
    boolean ended =
        PreciseWaiter.awaitCondition(
            () -> outcomeCount() >= expectedCount, CHECK_INTERVAL, timeout);
    if (!ended || outcomeCount() > expectedCount || failedCount.sum() > 0) {
      throw new IllegalStateException(
          "%d messages were sent, %d confirmed, %d failed, within %s; the first failure follows"
              .formatted(expectedCount, confirmedCount.sum(), failedCount.sum(), timeout),
          firstFailure.get());
    }
  }
}
