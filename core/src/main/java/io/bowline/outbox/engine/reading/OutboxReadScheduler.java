// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.reading;

import io.bowline.outbox.engine.deleting.TransactionRateLimiter;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * Decides when a relay reads: soon after an append, at intervals under steady traffic, rarely while
 * nothing arrives or reads are expensive, and at once for a backlog. Times are nanoseconds of one
 * steady clock. Thread-safe.
 */
public final class OutboxReadScheduler {
  private static final long NANOS_PER_MILLI = TimeUnit.MILLISECONDS.toNanos(1);

  /** The pause after a read that found rows: 10 ms. It doubles with each empty read. */
  static final long MIN_POLL_PAUSE_NANOS = 10 * NANOS_PER_MILLI;

  /**
   * The pause after a read that added no new rows, and between a lane's reads that exclude busy
   * keys: 100 ms.
   */
  static final long NO_PROGRESS_PAUSE_NANOS = 100 * NANOS_PER_MILLI;

  /** The longest poll pause of a single relay, and the pause of an unreadable lane: 1 s. */
  static final long MAX_POLL_PAUSE_NANOS = 1_000 * NANOS_PER_MILLI;

  /** The longest poll pause with several instances, as the others cannot wake this relay: 80 ms. */
  private static final long MAX_PAUSE_WITH_PEERS_NANOS = 80 * NANOS_PER_MILLI;

  /** The longest pause in an idle, shared outbox: 125 ms per other relay, and at least 250 ms. */
  private static final long IDLE_PAUSE_PER_RELAY_NANOS = 125 * NANOS_PER_MILLI;

  private static final long IDLE_AFTER_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final Duration STEADY_TRAFFIC_READ_INTERVAL = Duration.ofMillis(25);

  /**
   * What each further row of a read adds to that interval, which at most doubles: 2 ms. Only heavy
   * traffic gains from a longer pause, by larger batches.
   */
  private static final long PAUSE_PER_FURTHER_ROW_NANOS = 2 * NANOS_PER_MILLI;

  /** An expensive read is followed by a cooldown of 6 times its cost, and of at most 5 s. */
  private static final int COOLDOWN_TO_READ_COST_RATIO = 6;

  private static final long MAX_COOLDOWN_NANOS = 5_000 * NANOS_PER_MILLI;

  /**
   * The read time per returned row that is not counted as cost: 0.5 ms. Otherwise a cooldown would
   * make the next read larger and slower.
   */
  private static final long READ_TIME_ALLOWANCE_PER_ROW_NANOS = NANOS_PER_MILLI / 2;

  /**
   * The pause between two polls of a lane for each row in memory, whose id the store must look at.
   * Without it, one stalled lane would make every read expensive, and all lanes would wait for the
   * resulting cooldowns.
   */
  private static final long PAUSE_PER_ROW_IN_MEMORY_NANOS = TimeUnit.MICROSECONDS.toNanos(200);

  /**
   * The pause between two checksums of skipped row ids, for each skipped row: 2 µs, so the store
   * adds up at most 500,000 ids a second.
   */
  private static final long ID_SUM_PAUSE_PER_SKIPPED_ROW_NANOS = TimeUnit.MICROSECONDS.toNanos(2);

  /**
   * A lane without new rows waits 10 times as long as usual before it verifies the checksum of its
   * skipped row ids again.
   */
  private static final int IDLE_ID_SUM_PAUSE_FACTOR = 10;

  /** Searches that leave out busy keys take at most a tenth of the reader's time. */
  private static final int SEARCH_INTERVAL_TO_DURATION_RATIO = 10;

  /** The result of a read, which decides when the next one is due. */
  public enum ReadOutcome {
    NOT_ASKED,
    FAILED,
    EMPTY,
    FOUND,
    /** Further rows or lanes wait to be read. */
    MORE;

    public boolean hasRows() {
      return this == FOUND || this == MORE;
    }
  }

  private final long minPauseNanos;
  private final TransactionRateLimiter steadyTrafficLimiter;

  /**
   * The durations of the last reads. The shortest counts, so that an outlier causes no cooldown.
   */
  private final long[] recentReadDurationsNanos = new long[3];

  /**
   * The durations of the last deletions, as a baseline for the cost of reads. The longest is used,
   * since waits for a pooled connection vary.
   */
  private final long[] recentDeletionDurationsNanos = new long[3];

  private long pollPauseNanos = MIN_POLL_PAUSE_NANOS;
  private long nextPollNanos;
  private long earliestReadNanos;
  private long failurePauseEndNanos;
  private long cooldownUntilNanos;
  private long nextOtherKeysSearchNanos;
  private long quietSinceNanos;
  private long skippedRowCount;
  private boolean appendedSinceRead;
  private int relayCount = 1;

  public OutboxReadScheduler(Duration minPause, long now) {
    this.minPauseNanos = minPause.toNanos();
    this.steadyTrafficLimiter = new TransactionRateLimiter(STEADY_TRAFFIC_READ_INTERVAL, now);
    nextPollNanos =
        earliestReadNanos =
            failurePauseEndNanos =
                cooldownUntilNanos = nextOtherKeysSearchNanos = quietSinceNanos = now;
  }

  /** Records an append of this process, and returns whether it is the first since the last read. */
  public synchronized boolean recordAppend() {
    boolean first = !appendedSinceRead;
    appendedSinceRead = true;
    return first;
  }

  public synchronized void setRelayCount(int count) {
    relayCount = count;
  }

  /**
   * Records the duration of a deletion as the baseline for the cost of reads: a deletion needs a
   * connection and round trips too, but old snapshots do not slow it.
   */
  public synchronized void recordDeletion(long durationNanos) {
    addSample(recentDeletionDurationsNanos, durationNanos);
  }

  private static void addSample(long[] samples, long value) {
    System.arraycopy(samples, 0, samples, 1, samples.length - 1);
    samples[0] = value;
  }

  /** Adds to the number of rows that all lanes skip; negative if they skip fewer. */
  synchronized void adjustSkippedRowCount(long delta) {
    skippedRowCount += delta;
  }

  /** Whether no message has arrived for a minute. */
  public synchronized boolean isIdle(long nowNanos) {
    return nowNanos - quietSinceNanos >= IDLE_AFTER_NANOS;
  }

  /** When the next read is due, unless a lane is behind. */
  synchronized long pollDueAtNanos() {
    return laterOf(
        appendedSinceRead ? earliestReadNanos : laterOf(earliestReadNanos, nextPollNanos),
        laterOf(steadyTrafficLimiter.nextTransactionNanos(), cooldownUntilNanos));
  }

  /** When the next read may begin for a lane that is behind. */
  synchronized long backlogReadDueAtNanos(OutboxReadRequest request, long lastReadNanos) {
    return laterOf(
        laterOf(earliestReadNanos, failurePauseEndNanos),
        laneReadDueAtNanos(request, lastReadNanos));
  }

  /** The earliest time of a lane's next read, given the time of its last one. */
  static long laneReadDueAtNanos(OutboxReadRequest request, long lastReadNanos) {
    long known = request.laneIsBehind() ? 0 : request.seek().read().known().size();
    return laterOf(request.notBeforeNanos(), lastReadNanos + known * PAUSE_PER_ROW_IN_MEMORY_NANOS);
  }

  /**
   * Records that a read begins. After an append it resets the pause between polls, since an append
   * may be announced before its commit.
   */
  synchronized void recordReadStart(long nowNanos) {
    if (appendedSinceRead) {
      appendedSinceRead = false;
      pollPauseNanos = MIN_POLL_PAUSE_NANOS / 2;
      quietSinceNanos = nowNanos;
    }
  }

  synchronized void recordReadEnd(ReadOutcome outcome, int rows, long startNanos, long nowNanos) {
    quietSinceNanos = outcome.hasRows() ? nowNanos : quietSinceNanos;
    pollPauseNanos =
        outcome.hasRows()
            ? MIN_POLL_PAUSE_NANOS
            : Math.min(2 * pollPauseNanos, maxPollPauseNanos(nowNanos));
    nextPollNanos = nowNanos + pollPauseNanos;
    earliestReadNanos = startNanos + minPauseNanos;
    failurePauseEndNanos = outcome == ReadOutcome.FAILED ? nextPollNanos : nowNanos;
    if (outcome != ReadOutcome.NOT_ASKED && outcome != ReadOutcome.MORE) {
      steadyTrafficLimiter.recordTransaction(startNanos);
      steadyTrafficLimiter.delayNextTransaction(
          Math.min(
              STEADY_TRAFFIC_READ_INTERVAL.toNanos(),
              Math.max(0, rows - 1) * PAUSE_PER_FURTHER_ROW_NANOS));
    }
    if (outcome == ReadOutcome.FOUND || outcome == ReadOutcome.EMPTY) {
      addSample(
          recentReadDurationsNanos,
          nowNanos - startNanos - rows * READ_TIME_ALLOWANCE_PER_ROW_NANOS);
      long cost =
          Arrays.stream(recentReadDurationsNanos).min().orElse(0)
              - Arrays.stream(recentDeletionDurationsNanos).max().orElse(0);
      cooldownUntilNanos =
          nowNanos + Math.min(MAX_COOLDOWN_NANOS, COOLDOWN_TO_READ_COST_RATIO * cost);
    }
  }

  private long maxPollPauseNanos(long nowNanos) {
    long shared =
        isIdle(nowNanos)
            ? Math.max(2, relayCount - 1) * IDLE_PAUSE_PER_RELAY_NANOS
            : MAX_PAUSE_WITH_PEERS_NANOS;
    return relayCount > 1 ? Math.min(shared, MAX_POLL_PAUSE_NANOS) : MAX_POLL_PAUSE_NANOS;
  }

  /**
   * Records the duration of a read that left out busy keys to find the rows of other keys, and
   * returns when the next such read may begin.
   */
  synchronized long scheduleNextOtherKeysSearch(long startNanos, long nowNanos) {
    nextOtherKeysSearchNanos =
        laterOf(nextOtherKeysSearchNanos, startNanos)
            + SEARCH_INTERVAL_TO_DURATION_RATIO * (nowNanos - startNanos);
    return nextOtherKeysSearchNanos;
  }

  /**
   * When a lane that skips stalled rows may next ask the store for the checksum of their ids, which
   * must match before new rows are accepted.
   */
  synchronized long earliestIdSumCheckNanos(long lastCheckNanos) {
    return lastCheckNanos + skippedRowCount * ID_SUM_PAUSE_PER_SKIPPED_ROW_NANOS;
  }

  /** Whether the sum of a lane's skipped ids is due for a check even without new rows. */
  synchronized boolean isIdSumCheckDue(long lastCheckNanos, long nowNanos) {
    return nowNanos - lastCheckNanos
        >= Math.max(
            MAX_POLL_PAUSE_NANOS,
            IDLE_ID_SUM_PAUSE_FACTOR * skippedRowCount * ID_SUM_PAUSE_PER_SKIPPED_ROW_NANOS);
  }

  static long laterOf(long one, long other) {
    return one - other > 0 ? one : other;
  }
}
