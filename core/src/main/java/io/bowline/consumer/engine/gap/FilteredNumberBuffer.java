// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.engine.ThrottledLog;
import io.bowline.gap.Gap;
import io.bowline.inbox.engine.InboxLedger;
import io.bowline.message.engine.NumberRangeSet;
import java.util.HashMap;
import java.util.Map;

/**
 * Collects the numbers of filtered messages until they are recorded. A failure holds up no message:
 * a reconciliation calls a message without this record passed. Thread-safe.
 */
final class FilteredNumberBuffer {
  /** The most numbers that wait for the database. Further ones are not recorded. */
  private static final int MAX_WAITING_NUMBERS = 100_000;

  /** The wait after a failure of the database: 10 s. */
  private static final long RETRY_DELAY_NANOS = 10_000_000_000L;

  private final InboxLedger ledger;
  private final ThrottledLog throttledLog = new ThrottledLog(FilteredNumberBuffer.class);
  private Map<Gap.Chain, NumberRangeSet> waiting = new HashMap<>();
  private int waitingCount;
  private boolean hasFailed;
  private long failedAtNanos;

  FilteredNumberBuffer(InboxLedger ledger) {
    this.ledger = ledger;
  }

  synchronized void add(Gap.Chain chain, long from, long to) {
    if (waitingCount < MAX_WAITING_NUMBERS) {
      waitingCount++;
      waiting.computeIfAbsent(chain, any -> new NumberRangeSet()).add(from, to);
    }
  }

  /** Records the waiting numbers, unless the database has just failed. */
  void flush(long nowNanos) {
    Map<Gap.Chain, NumberRangeSet> numbers = take(nowNanos);
    if (numbers.isEmpty()) {
      return;
    }
    try {
      ledger.recordFiltered(numbers);
    } catch (RuntimeException failure) {
      putBack(numbers, nowNanos);
      Gap.Chain any = numbers.keySet().iterator().next();
      throttledLog.warn(
          "Group {} of {} cannot record which messages it has filtered, so bowline reconcile may"
              + " call them passed. Logged at most once a minute. {}",
          any.group(),
          any.topic(),
          failure.getMessage());
    }
  }

  private synchronized Map<Gap.Chain, NumberRangeSet> take(long nowNanos) {
    if (waitingCount == 0 || (hasFailed && nowNanos - failedAtNanos < RETRY_DELAY_NANOS)) {
      return Map.of();
    }
    Map<Gap.Chain, NumberRangeSet> taken = waiting;
    waiting = new HashMap<>();
    waitingCount = 0;
    hasFailed = false;
    return taken;
  }

  private synchronized void putBack(Map<Gap.Chain, NumberRangeSet> numbers, long nowNanos) {
    hasFailed = true;
    failedAtNanos = nowNanos;
    numbers.forEach((chain, set) -> set.ranges().forEach(one -> add(chain, one.from(), one.to())));
  }
}
