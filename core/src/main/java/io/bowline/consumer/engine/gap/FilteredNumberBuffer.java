// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.engine.ThrottledLog;
import io.bowline.gap.Gap;
import io.bowline.inbox.engine.InboxLedger;
import io.bowline.message.engine.NumberRangeSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects the numbers of filtered messages, and the ids of the replayed letters among them, until
 * they are recorded. A failure holds up no message: a reconciliation calls a message without this
 * record passed, and such a letter missing. Thread-safe.
 */
final class FilteredNumberBuffer {
  /** The most numbers that wait for the database. Further ones are not recorded. */
  private static final int MAX_WAITING_NUMBERS = 100_000;

  /** The wait after a failure of the database: 10 s. */
  private static final long RETRY_DELAY_NANOS = 10_000_000_000L;

  private final InboxLedger ledger;
  private final ThrottledLog throttledLog = new ThrottledLog(FilteredNumberBuffer.class);
  private Waiting waiting = new Waiting();
  private int waitingCount;
  private boolean hasFailed;
  private long failedAtNanos;

  private static final class Waiting {
    final Map<Gap.Chain, NumberRangeSet> numbers = new HashMap<>();
    final Set<String> letterIds = new HashSet<>();
  }

  FilteredNumberBuffer(InboxLedger ledger) {
    this.ledger = ledger;
  }

  /**
   * Notes a filtered message.
   *
   * @param letterId its id in the inbox if it is the replay of a letter; otherwise null
   */
  synchronized void add(Gap.Chain chain, long number, @Nullable String letterId) {
    if (addNumbers(chain, number, number) && letterId != null) {
      waiting.letterIds.add(letterId);
    }
  }

  private boolean addNumbers(Gap.Chain chain, long from, long to) {
    if (waitingCount >= MAX_WAITING_NUMBERS) {
      return false;
    }
    waitingCount++;
    waiting.numbers.computeIfAbsent(chain, _ -> new NumberRangeSet()).add(from, to);
    return true;
  }

  /** Records what waits, unless the database has just failed. */
  void flush(long nowNanos) {
    Waiting taken = take(nowNanos);
    if (taken == null) {
      return;
    }
    Gap.Chain any = taken.numbers.keySet().iterator().next();
    try {
      if (!taken.letterIds.isEmpty()) {
        ledger.discardLetters(any.topic(), List.copyOf(taken.letterIds));
      }
      ledger.recordFiltered(taken.numbers);
    } catch (RuntimeException failure) {
      putBack(taken, nowNanos);
      throttledLog.warn(
          "Group {} of {} cannot record which messages it has filtered, so bowline reconcile may"
              + " call them passed. {}",
          any.group(),
          any.topic(),
          failure.getMessage());
    }
  }

  private synchronized @Nullable Waiting take(long nowNanos) {
    if (waitingCount == 0 || (hasFailed && nowNanos - failedAtNanos < RETRY_DELAY_NANOS)) {
      return null;
    }
    Waiting taken = waiting;
    waiting = new Waiting();
    waitingCount = 0;
    hasFailed = false;
    return taken;
  }

  private synchronized void putBack(Waiting taken, long nowNanos) {
    hasFailed = true;
    failedAtNanos = nowNanos;
    taken.numbers.forEach(
        (chain, set) -> set.ranges().forEach(one -> addNumbers(chain, one.from(), one.to())));
    taken.letterIds.stream()
        .limit(Math.max(0, MAX_WAITING_NUMBERS - waiting.letterIds.size()))
        .forEach(waiting.letterIds::add);
  }
}
