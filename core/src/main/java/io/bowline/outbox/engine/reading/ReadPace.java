// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.reading;

import io.bowline.outbox.engine.deleting.BatchPace;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * Decides when a relay reads: soon after an append, at intervals under steady traffic, rarely while
 * nothing arrives or reads are expensive, and at once for a backlog. Times are nanoseconds of one
 * steady clock. Thread-safe.
 */
public final class ReadPace {
  private static final long NANOS_PER_MILLI = TimeUnit.MILLISECONDS.toNanos(1);

  /** The pause after a read that found rows: 10 ms. It doubles with each empty read. */
  static final long MIN_POLL_PAUSE_NANOS = 10 * NANOS_PER_MILLI;

  /** The pause after a read that added no new rows, and between searches of a lane: 100 ms. */
  static final long NO_PROGRESS_PAUSE_NANOS = 100 * NANOS_PER_MILLI;

  /** The longest poll pause of a single relay, and the pause of an unreadable lane: 1 s. */
  static final long MAX_POLL_PAUSE_NANOS = 1_000 * NANOS_PER_MILLI;

  /** The longest poll pause with several instances, as the others cannot wake this relay: 80 ms. */
  private static final long MAX_SHARED_PAUSE_NANOS = 80 * NANOS_PER_MILLI;

  /** The longest pause in an idle, shared outbox: 125 ms per other relay, and at least 250 ms. */
  private static final long IDLE_PAUSE_PER_RELAY_NANOS = 125 * NANOS_PER_MILLI;

  private static final long IDLE_AFTER_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final Duration STEADY_INTERVAL = Duration.ofMillis(25);

  /** An expensive read is followed by a cooldown of 6 times its cost, and of at most 5 s. */
  private static final int COOLDOWN_FACTOR = 6;

  private static final long MAX_COOLDOWN_NANOS = 5_000 * NANOS_PER_MILLI;

  /**
   * The read time per returned row that is not counted as cost: 0.5 ms. Otherwise a cooldown would
   * make the next read larger and slower.
   */
  private static final long UNCOUNTED_NANOS_PER_ROW = NANOS_PER_MILLI / 2;

  /**
   * The pause between two polls of a lane for each known row, whose id the store must look at.
   * Without it, one stalled lane would make every read expensive, and all lanes would wait for the
   * rests.
   */
  private static final long PAUSE_PER_KNOWN_ROW_NANOS = TimeUnit.MICROSECONDS.toNanos(200);

  /** The pause between sums of ids for each skipped row: 2 µs, or at most 500,000 ids a second. */
  private static final long PAUSE_PER_SKIPPED_ROW_NANOS = TimeUnit.MICROSECONDS.toNanos(2);

  /** A lane without new rows waits 10 times the pause between sums of ids before the next sum. */
  private static final int IDLE_SUM_PAUSE_FACTOR = 10;

  /** Searches that leave out busy keys take at most a tenth of the reader's time. */
  private static final int SEARCH_INTERVAL_FACTOR = 10;

  /** The result of a read, which decides when the next one is due. */
  public enum Outcome {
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
  private final BatchPace steadyTrafficPace;

  /**
   * The durations of the last reads. The shortest counts, so that an outlier causes no cooldown.
   */
  private final long[] recentReadNanos = new long[3];

  /** The durations of the last deletions. The longest counts, since waits for a pool vary. */
  private final long[] recentDeletionNanos = new long[3];

  private long pollPauseNanos = MIN_POLL_PAUSE_NANOS;
  private long nextPollNanos;
  private long earliestReadNanos;
  private long failurePauseEndNanos;
  private long cooldownUntilNanos;
  private long nextSearchNanos;
  private long quietSinceNanos;
  private long skippedRows;
  private boolean appendedSinceRead;
  private int relayCount = 1;

  public ReadPace(Duration minPause, long now) {
    this.minPauseNanos = minPause.toNanos();
    this.steadyTrafficPace = new BatchPace(STEADY_INTERVAL, now);
    nextPollNanos =
        earliestReadNanos =
            failurePauseEndNanos = cooldownUntilNanos = nextSearchNanos = quietSinceNanos = now;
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
  public synchronized void recordDeletion(long nanos) {
    addSample(recentDeletionNanos, nanos);
  }

  private static void addSample(long[] latest, long value) {
    System.arraycopy(latest, 0, latest, 1, latest.length - 1);
    latest[0] = value;
  }

  /** Adds to the number of rows that all lanes skip; negative if they skip fewer. */
  synchronized void addSkipped(long rows) {
    skippedRows += rows;
  }

  /** Whether no message has arrived for a minute. */
  public synchronized boolean isIdle(long now) {
    return now - quietSinceNanos >= IDLE_AFTER_NANOS;
  }

  /** When the next read is due, unless a lane is behind. */
  synchronized long pollDueAt() {
    return laterOf(
        appendedSinceRead ? earliestReadNanos : laterOf(earliestReadNanos, nextPollNanos),
        laterOf(steadyTrafficPace.dueAtNanos(), cooldownUntilNanos));
  }

  /** When the next read may begin for a lane that is behind. */
  synchronized long backlogDueAt(Request request, long readAt) {
    return laterOf(laterOf(earliestReadNanos, failurePauseEndNanos), laneDueAt(request, readAt));
  }

  /** The earliest time of a lane's next read, given the time of its last one. */
  static long laneDueAt(Request request, long readAt) {
    long known = request.laneIsBehind() ? 0 : request.seek().read().known().size();
    return laterOf(request.notBeforeNanos(), readAt + known * PAUSE_PER_KNOWN_ROW_NANOS);
  }

  /** Resets the pause after an append, since an append may be announced before its commit. */
  synchronized void beginRead(long now) {
    if (appendedSinceRead) {
      appendedSinceRead = false;
      pollPauseNanos = MIN_POLL_PAUSE_NANOS / 2;
      quietSinceNanos = now;
    }
  }

  synchronized void endRead(Outcome outcome, int rows, long begun, long now) {
    quietSinceNanos = outcome.hasRows() ? now : quietSinceNanos;
    pollPauseNanos =
        outcome.hasRows() ? MIN_POLL_PAUSE_NANOS : Math.min(2 * pollPauseNanos, longestPause(now));
    nextPollNanos = now + pollPauseNanos;
    earliestReadNanos = begun + minPauseNanos;
    failurePauseEndNanos = outcome == Outcome.FAILED ? nextPollNanos : now;
    if (outcome != Outcome.NOT_ASKED && outcome != Outcome.MORE) {
      steadyTrafficPace.recordTransaction(begun);
    }
    if (outcome == Outcome.FOUND || outcome == Outcome.EMPTY) {
      addSample(recentReadNanos, now - begun - rows * UNCOUNTED_NANOS_PER_ROW);
      long cost =
          Arrays.stream(recentReadNanos).min().orElse(0)
              - Arrays.stream(recentDeletionNanos).max().orElse(0);
      cooldownUntilNanos = now + Math.min(MAX_COOLDOWN_NANOS, COOLDOWN_FACTOR * cost);
    }
  }

  private long longestPause(long now) {
    long shared =
        isIdle(now)
            ? Math.max(2, relayCount - 1) * IDLE_PAUSE_PER_RELAY_NANOS
            : MAX_SHARED_PAUSE_NANOS;
    return relayCount > 1 ? Math.min(shared, MAX_POLL_PAUSE_NANOS) : MAX_POLL_PAUSE_NANOS;
  }

  /** Counts a read with searches, and returns when their lanes may search again. */
  synchronized long endSearch(long begun, long now) {
    nextSearchNanos = laterOf(nextSearchNanos, begun) + SEARCH_INTERVAL_FACTOR * (now - begun);
    return nextSearchNanos;
  }

  /** When a lane that skips rows may next ask for their sum of ids, which new rows require. */
  synchronized long sumAllowedAt(long checkedAt) {
    return checkedAt + skippedRows * PAUSE_PER_SKIPPED_ROW_NANOS;
  }

  /** Whether the sum of a lane's skipped ids is due for a check even without new rows. */
  synchronized boolean isSumDue(long checkedAt, long now) {
    return now - checkedAt
        >= Math.max(
            MAX_POLL_PAUSE_NANOS,
            IDLE_SUM_PAUSE_FACTOR * skippedRows * PAUSE_PER_SKIPPED_ROW_NANOS);
  }

  static long laterOf(long one, long other) {
    return one - other > 0 ? one : other;
  }
}
