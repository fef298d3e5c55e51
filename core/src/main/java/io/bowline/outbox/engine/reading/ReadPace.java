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
  private static final long MILLI = TimeUnit.MILLISECONDS.toNanos(1);

  /** The pause after a read that found rows: 10 ms. It doubles with each empty read. */
  static final long SHORTEST = 10 * MILLI;

  /** The pause after a read that added no new rows, and between searches of a lane: 100 ms. */
  static final long AFTER_USELESS = 100 * MILLI;

  /** The longest poll pause of a single relay, and the pause of an unreadable lane: 1 s. */
  static final long LONGEST = 1_000 * MILLI;

  /** The longest poll pause with several instances, as the others cannot wake this relay: 80 ms. */
  private static final long LONGEST_SHARED = 80 * MILLI;

  /** The longest pause in an idle, shared outbox: 125 ms per other relay, and at least 250 ms. */
  private static final long IDLE_PER_RELAY = 125 * MILLI;

  private static final long IDLE_AFTER = TimeUnit.MINUTES.toNanos(1);
  private static final Duration STEADY_INTERVAL = Duration.ofMillis(25);

  /** An expensive read is followed by a cooldown of 6 times its cost, and of at most 5 s. */
  private static final int REST_PER_COST = 6;

  private static final long LONGEST_REST = 5_000 * MILLI;

  /**
   * The read time per returned row that is not counted as cost: 0.5 ms. Otherwise a cooldown would
   * make the next read larger and slower.
   */
  private static final long FREE_PER_ROW = MILLI / 2;

  /**
   * The pause between two polls of a lane for each known row, whose id the store must look at.
   * Without it, one stalled lane would make every read expensive, and all lanes would wait for the
   * rests.
   */
  private static final long PER_KNOWN_ROW = TimeUnit.MICROSECONDS.toNanos(200);

  /** The pause between sums of ids for each skipped row: 2 µs, or at most 500,000 ids a second. */
  private static final long PER_SKIPPED_ROW = TimeUnit.MICROSECONDS.toNanos(2);

  /** A lane without new rows waits 10 times the pause between sums of ids before the next sum. */
  private static final int IDLE_SUM_PAUSES = 10;

  /** Searches that leave out busy keys take at most a tenth of the reader's time. */
  private static final int TIME_PER_SEARCH = 10;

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

  private final long leastPause;
  private final BatchPace steady;

  /**
   * The durations of the last reads. The shortest counts, so that an outlier causes no cooldown.
   */
  private final long[] reads = new long[3];

  /** The durations of the last deletions. The longest counts, since waits for a pool vary. */
  private final long[] deletions = new long[3];

  private long pause = SHORTEST;
  private long pollAt;
  private long earliest;
  private long failedUntil;
  private long restUntil;
  private long searchAt;
  private long quietSince;
  private long skippedRows;
  private boolean appended;
  private int relays = 1;

  public ReadPace(Duration leastPause, long now) {
    this.leastPause = leastPause.toNanos();
    this.steady = new BatchPace(STEADY_INTERVAL, now);
    pollAt = earliest = failedUntil = restUntil = searchAt = quietSince = now;
  }

  /** Records an append of this process, and returns whether it is the first since the last read. */
  public synchronized boolean recordAppend() {
    boolean first = !appended;
    appended = true;
    return first;
  }

  public synchronized void setRelays(int count) {
    relays = count;
  }

  /**
   * Records the duration of a deletion as the baseline for the cost of reads: a deletion needs a
   * connection and round trips too, but old snapshots do not slow it.
   */
  public synchronized void recordDeletion(long nanos) {
    push(deletions, nanos);
  }

  private static void push(long[] latest, long value) {
    System.arraycopy(latest, 0, latest, 1, latest.length - 1);
    latest[0] = value;
  }

  /** Adds to the number of rows that all lanes skip; negative if they skip fewer. */
  synchronized void addSkipped(long rows) {
    skippedRows += rows;
  }

  /** Whether no message has arrived for a minute. */
  public synchronized boolean isIdle(long now) {
    return now - quietSince >= IDLE_AFTER;
  }

  /** When the next read is due, unless a lane is behind. */
  synchronized long pollDueAt() {
    return later(appended ? earliest : later(earliest, pollAt), later(steady.dueAt(), restUntil));
  }

  /** When the next read may begin for a lane that is behind. */
  synchronized long backlogDueAt(Request request, long readAt) {
    return later(later(earliest, failedUntil), laneDueAt(request, readAt));
  }

  /** The earliest time of a lane's next read, given the time of its last one. */
  static long laneDueAt(Request request, long readAt) {
    long known = request.behind() ? 0 : request.seek().read().known().size();
    return later(request.notBefore(), readAt + known * PER_KNOWN_ROW);
  }

  /** Resets the pause after an append, since an append may be announced before its commit. */
  synchronized void beginRead(long now) {
    if (appended) {
      appended = false;
      pause = SHORTEST / 2;
      quietSince = now;
    }
  }

  synchronized void endRead(Outcome outcome, int rows, long begun, long now) {
    quietSince = outcome.hasRows() ? now : quietSince;
    pause = outcome.hasRows() ? SHORTEST : Math.min(2 * pause, longestPause(now));
    pollAt = now + pause;
    earliest = begun + leastPause;
    failedUntil = outcome == Outcome.FAILED ? pollAt : now;
    if (outcome != Outcome.NOT_ASKED && outcome != Outcome.MORE) {
      steady.spend(begun);
    }
    if (outcome == Outcome.FOUND || outcome == Outcome.EMPTY) {
      push(reads, now - begun - rows * FREE_PER_ROW);
      long cost = Arrays.stream(reads).min().orElse(0) - Arrays.stream(deletions).max().orElse(0);
      restUntil = now + Math.min(LONGEST_REST, REST_PER_COST * cost);
    }
  }

  private long longestPause(long now) {
    long shared = isIdle(now) ? Math.max(2, relays - 1) * IDLE_PER_RELAY : LONGEST_SHARED;
    return relays > 1 ? Math.min(shared, LONGEST) : LONGEST;
  }

  /** Counts a read with searches, and returns when their lanes may search again. */
  synchronized long endSearch(long begun, long now) {
    searchAt = later(searchAt, begun) + TIME_PER_SEARCH * (now - begun);
    return searchAt;
  }

  /** When a lane that skips rows may next ask for their sum of ids, which new rows require. */
  synchronized long sumAllowedAt(long checkedAt) {
    return checkedAt + skippedRows * PER_SKIPPED_ROW;
  }

  /** Whether the sum of a lane's skipped ids is due for a check even without new rows. */
  synchronized boolean isSumDue(long checkedAt, long now) {
    return now - checkedAt >= Math.max(LONGEST, IDLE_SUM_PAUSES * skippedRows * PER_SKIPPED_ROW);
  }

  static long later(long one, long other) {
    return one - other > 0 ? one : other;
  }
}
