// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.store;

import io.bowline.engine.ThrottledLog;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.Pending;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

/**
 * Limits the number of waiting messages in an outbox, by counting them during some appends.
 * Thread-safe.
 *
 * <p>Counting reads all waiting rows, so it costs more the fuller the outbox is. It is repeated
 * when a part of the remaining room may be used up, when the last count is old, and once a second
 * while the outbox is full; other appends use the last result.
 *
 * <p>An append counts at most the first rows. A longer backlog is counted in the background, unless
 * the last background count has failed, or the append would be refused for a result that may be
 * outdated.
 */
public final class OutboxSizeLimit {

  /** The default limit: 1,000,000 messages. */
  public static final long DEFAULT_MAX_PENDING = 1_000_000;

  /** The least number of appended messages between two counts. */
  private static final long MIN_APPENDS_BETWEEN_COUNTS = 1_000;

  /** The most rows that an append counts by itself. */
  static final long MAX_ROWS_COUNTED_IN_APPEND = 10_000;

  private static final int RECOUNTS_PER_REMAINING_ROOM = 16;
  private static final long MIN_RECOUNT_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long RECOUNT_WHILE_FULL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final String outbox;
  private final long maxPending;
  private final boolean refusesWhenFull;
  private final LongSupplier nanoClock;
  private final AtomicLong appendsUntilCount = new AtomicLong();
  private final AtomicLong nextCountNanos;
  private final ThrottledLog throttledLog = new ThrottledLog(OutboxStore.class);
  private volatile boolean full;
  private volatile CompletableFuture<?> backgroundCount = CompletableFuture.completedFuture(null);

  public OutboxSizeLimit(String outbox, long maxPending, boolean refusesWhenFull) {
    this(outbox, maxPending, refusesWhenFull, System::nanoTime);
  }

  public OutboxSizeLimit(
      String outbox, long maxPending, boolean refusesWhenFull, LongSupplier nanoClock) {
    this.outbox = outbox;
    this.maxPending = maxPending;
    this.refusesWhenFull = refusesWhenFull;
    this.nanoClock = nanoClock;
    this.nextCountNanos = new AtomicLong(nanoClock.getAsLong());
  }

  /** A copy with another limit. */
  public OutboxSizeLimit withLimit(long messages) {
    requireValidLimit(messages);
    return new OutboxSizeLimit(outbox, messages, refusesWhenFull, nanoClock);
  }

  /** A copy that refuses appends beyond the limit, or only logs them. */
  public OutboxSizeLimit withRefusal(boolean refuse) {
    return new OutboxSizeLimit(outbox, maxPending, refuse, nanoClock);
  }

  /** The most messages that may wait. */
  public long maxPending() {
    return maxPending;
  }

  /** Counts waiting messages, up to a limit. */
  @FunctionalInterface
  public interface PendingRowCounter<E extends Exception> {
    long count(long limit) throws E;
  }

  public static void requireValidLimit(long limit) {
    if (limit < 1 || limit > Pending.MOST_COUNTED) {
      throw new IllegalArgumentException(
          "From 1 to " + Pending.MOST_COUNTED + " messages may wait, but it was " + limit);
    }
  }

  /**
   * Whether messages may be appended.
   *
   * @param counting counts in the transaction of the append
   * @param countInBackground starts a count, up to a limit, on another thread and connection
   * @param mayCountFirstRows false if a read would affect the transaction of the append
   */
  public <E extends Exception> boolean tryAdmit(
      PendingRowCounter<E> counting,
      LongFunction<CompletableFuture<Long>> countInBackground,
      int appendedCount,
      boolean mayCountFirstRows)
      throws E {
    boolean isFull = full;
    long before = appendsUntilCount.getAndAdd(-appendedCount);
    boolean usedUp = !isFull && before >= 0 && before < appendedCount; // true for only one thread
    if (usedUp || tryBeginDueRecount()) {
      isFull = countAndCheckFull(counting, countInBackground, appendedCount, mayCountFirstRows);
    }
    if (isFull && refusesWhenFull) {
      return false;
    }
    if (isFull) {
      throttledLog.warn(
          "{} messages or more are waiting in outbox {}: check that a relay is running and the"
              + " broker is available",
          maxPending,
          outbox);
    }
    return true;
  }

  private <E extends Exception> boolean countAndCheckFull(
      PendingRowCounter<E> counting,
      LongFunction<CompletableFuture<Long>> countInBackground,
      int appendedCount,
      boolean mayCountFirstRows)
      throws E {
    boolean failed = backgroundCount.isCompletedExceptionally();
    long limit =
        failed || (full && refusesWhenFull)
            ? maxPending
            : Math.min(maxPending, mayCountFirstRows ? MAX_ROWS_COUNTED_IN_APPEND : 0);
    long pending = limit == 0 ? 0 : counting.count(limit);
    if (failed) {
      backgroundCount = CompletableFuture.completedFuture(null);
    }
    if (pending < limit || limit == maxPending) {
      return recordCountAndCheckFull(pending, appendedCount);
    }
    appendsUntilCount.set(MIN_APPENDS_BETWEEN_COUNTS);
    if (backgroundCount.isDone()) {
      backgroundCount =
          countInBackground
              .apply(maxPending)
              .thenAccept(all -> recordCountAndCheckFull(all, appendedCount));
    }
    return full;
  }

  /** Whether the last count is outdated; true for only one of several concurrent callers. */
  private boolean tryBeginDueRecount() {
    long now = nanoClock.getAsLong();
    long at = nextCountNanos.get();
    return now - at >= 0 && nextCountNanos.compareAndSet(at, now + RECOUNT_WHILE_FULL_NANOS);
  }

  private boolean recordCountAndCheckFull(long pending, int appendedCount) {
    boolean isFull = pending >= maxPending;
    long part =
        Math.max(MIN_APPENDS_BETWEEN_COUNTS, (maxPending - pending) / RECOUNTS_PER_REMAINING_ROOM);
    // A negative value would mark a running count.
    appendsUntilCount.set(Math.max(0, part - appendedCount));
    // Other instances append too, so a nearly full outbox is counted as often as a short backlog.
    long old =
        Math.max(
            MIN_RECOUNT_NANOS,
            BacklogCountInterval.pauseNanos(Math.min(pending, maxPending - pending)));
    nextCountNanos.set(nanoClock.getAsLong() + (isFull ? RECOUNT_WHILE_FULL_NANOS : old));
    full = isFull;
    return isFull;
  }
}
