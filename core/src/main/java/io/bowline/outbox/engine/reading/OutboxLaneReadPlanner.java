// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.reading;

import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LaneRead;
import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.reading.OutboxReadRequest.ReadResult;
import io.bowline.outbox.engine.sending.OutboxLaneQueue;
import io.bowline.outbox.engine.sending.OutboxRowAccessors;
import io.bowline.outbox.engine.sending.RelayDestinationRegistry;
import io.bowline.sequence.SequenceKey;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Requests as many rows as a lane has room for, and adds the answers to its queue. A request stays
 * open until a read returns something for it, so that polling an empty lane needs no task.
 *
 * <p>A request names the rows that the lane had when it was made, and the store leaves those out.
 * So no row is sent again that is deleted while the read runs. This holds only if the lane drops no
 * rows meanwhile, so the lane withdraws the request before it drops any, and a late answer is
 * discarded.
 *
 * <p>The reader calls {@link #nextRequest}, {@link #hasOpenRequest}, {@link #isBehind} and {@link
 * #markAnswered}, and the tasks of the lane call the rest.
 */
public final class OutboxLaneReadPlanner {
  /** The most rows of one read, if messages are small. */
  static final int MAX_READ_ROWS = 1_000;

  /** The rows of one read if messages are large, or their size is unknown. */
  static final int MIN_READ_ROWS = 4;

  /** The bytes of bodies that one read should return for a lane: 1 MiB. */
  static final long TARGET_BYTES_PER_READ = 1L << 20;

  /** The most rows of one read for a lane that is not behind. */
  private static final int MAX_READ_ROWS_WHEN_CAUGHT_UP = 64;

  /** With at most this many unconfirmed rows in memory, a lane has room for more. */
  private static final int MIN_REFILL_THRESHOLD_ROWS = 128;

  /** The most rows in memory at which a lane that gets no confirms still reads more. */
  private static final int MAX_ROWS_IN_MEMORY = 4 * MAX_READ_ROWS;

  /** With more bytes of bodies in memory than this, nothing more is read. */
  private static final long MAX_BYTES_IN_MEMORY = 16 * TARGET_BYTES_PER_READ;

  /** After this time without a confirm, a lane reads up to {@link #MAX_ROWS_IN_MEMORY} rows. */
  private static final long STUCK_AFTER_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final OutboxLaneQueue queue;
  private final StalledRowSkipper stalledRowSkipper;

  private volatile @Nullable OutboxReadRequest openRequest;

  /**
   * Whether the result of a read of the store still waits to be processed by the lane's next task.
   */
  private volatile boolean hasUnprocessedReadResult;

  private volatile boolean mayHaveBacklog;
  private long requestVersion;
  private boolean requestOutdated;
  private long nextReadNanos;
  private long nextOtherKeysSearchNanos;
  private long lastProgressNanos;

  /** The next read is requested at this many queued rows, so that the queue does not run empty. */
  private int refillThresholdRows = MIN_REFILL_THRESHOLD_ROWS;

  /** The average size of the messages that were read last; 0 if there were none yet. */
  private long averageBodyBytes;

  public OutboxLaneReadPlanner(
      OutboxLaneQueue queue,
      RelayDestinationRegistry destinations,
      OutboxReadScheduler pace,
      long now) {
    this.queue = queue;
    this.stalledRowSkipper = new StalledRowSkipper(queue, destinations, pace, now);
    this.nextReadNanos = now;
    this.lastProgressNanos = now;
    this.nextOtherKeysSearchNanos = now + OutboxReadScheduler.NO_PROGRESS_PAUSE_NANOS;
  }

  /**
   * The lane's request for rows that the reader thread should serve next; null if there is none.
   */
  public @Nullable OutboxReadRequest nextRequest() {
    return hasUnprocessedReadResult ? null : openRequest;
  }

  /**
   * Records that the lane's request for rows was answered, so that it is not read again before the
   * lane has processed the result.
   */
  public void markAnswered() {
    hasUnprocessedReadResult = true;
  }

  public boolean hasOpenRequest() {
    return openRequest != null;
  }

  /** Whether the store might have more rows for the lane than a poll returns. */
  public boolean isBehind() {
    return mayHaveBacklog;
  }

  public boolean isSkippingStalledRows() {
    return stalledRowSkipper.isSkippingStalledRows();
  }

  /** Marks the open request for replacement, as when it lists rows that were deleted since. */
  public void markRequestOutdated() {
    requestOutdated = true;
  }

  /** Records that the store may have rows that the lane has not read. */
  public void markBehind() {
    requestOutdated = true;
    mayHaveBacklog = true;
  }

  public void withdrawRequest() {
    requestVersion++;
    openRequest = null;
  }

  /** Withdraws the open request and resets the read position, so that the lane is read anew. */
  public void clear() {
    withdrawRequest();
    markBehind();
    stalledRowSkipper.clear();
  }

  /** Records the time of a confirm. */
  public void recordConfirmTime(long nowNanos) {
    lastProgressNanos = nowNanos;
  }

  /** Skips the rows of stalled destinations and keys, and rereads the rows of recovered ones. */
  public void skipStalledGroups(
      OutboxLaneQueue.StallSummary stalls, boolean memoryFull, long nowNanos) {
    if (stalledRowSkipper.updateSkippedGroups(stalls, memoryFull, nowNanos)) {
      withdrawRequest();
      markBehind();
    }
  }

  /**
   * Requests more rows from the reader thread, or replaces an outdated request, whose result is
   * still accepted.
   *
   * @param memoryFull whether the relay has no memory left; then only an empty lane has room
   * @return whether the reader should be woken for the request
   */
  public boolean requestRows(LaneLease lease, boolean memoryFull, long nowNanos) {
    OutboxReadRequest current = openRequest;
    LaneSeek.Sum sum = stalledRowSkipper.neededIdSumCheck(nowNanos);
    if (current != null
        && (current.excludesBusyKeys() || (!requestOutdated && sum == current.seek().sum()))) {
      return false;
    }
    Set<SequenceKey> busy =
        current == null && !memoryFull ? beginSearchPastBusyKeys(nowNanos) : Set.of();
    if (busy.isEmpty() && !hasRoomForMoreRows(memoryFull, nowNanos)) {
      withdrawRequest();
      mayHaveBacklog = true; // nothing is known about rows that are appended meanwhile
      return false;
    }
    int most =
        Math.min(
            rowLimitForAverageSize(),
            busy.isEmpty()
                ? (mayHaveBacklog ? MAX_READ_ROWS : MAX_READ_ROWS_WHEN_CAUGHT_UP)
                : MIN_REFILL_THRESHOLD_ROWS);
    LaneSeek seek =
        stalledRowSkipper.buildSeek(
            new LaneRead(lease, queue.messageIdsByRow(), queue.unconfirmedBytes(), most),
            busy,
            sum);
    requestOutdated = false;
    openRequest =
        new OutboxReadRequest(
            seek,
            mayHaveBacklog,
            averageBodyBytes,
            stalledRowSkipper.earliestReadNanos(nextReadNanos, sum),
            requestVersion);
    return mayHaveBacklog;
  }

  private boolean hasRoomForMoreRows(boolean memoryFull, long nowNanos) {
    if (amountsToFullReads(queue.confirmedRows().count(), 2)) {
      return false; // no more is read, so that each deletion stays short
    }
    int rows = queue.unconfirmedCount() - stalledRowSkipper.stalledRowsInMemory().rows();
    long bytes = queue.unconfirmedBytes() - stalledRowSkipper.stalledRowsInMemory().bytes();
    int most =
        nowNanos - lastProgressNanos > STUCK_AFTER_NANOS ? MAX_ROWS_IN_MEMORY : refillThresholdRows;
    return rows <= 0 || (!memoryFull && rows <= most && bytes < MAX_BYTES_IN_MEMORY);
  }

  /** Whether the confirmed rows should be deleted at once, since they would delay reading. */
  public boolean needsImmediateDeletion() {
    return mayHaveBacklog || amountsToFullReads(queue.confirmedRows().count(), 1);
  }

  private boolean amountsToFullReads(int rowCount, int readCount) {
    return rowCount >= readCount * MAX_READ_ROWS
        || rowCount * averageBodyBytes >= readCount * TARGET_BYTES_PER_READ;
  }

  /** The row limit of a read. Tight, since MariaDB and MySQL load a message to compute its size. */
  private int rowLimitForAverageSize() {
    return averageBodyBytes == 0
        ? MIN_READ_ROWS
        : (int)
            Math.max(
                MIN_READ_ROWS, Math.min(MAX_READ_ROWS, TARGET_BYTES_PER_READ / averageBodyBytes));
  }

  /** Returns the busy keys to leave out of a search for other keys' rows; empty if none is due. */
  private Set<SequenceKey> beginSearchPastBusyKeys(long nowNanos) {
    if (!mayHaveBacklog
        || stalledRowSkipper.didLastReadSkipAll()
        || nowNanos - nextOtherKeysSearchNanos < 0
        || !OutboxLaneQueue.canDelayOthers(queue.unconfirmedCount(), queue.unconfirmedBytes())) {
      return Set.of();
    }
    nextOtherKeysSearchNanos = nowNanos + OutboxReadScheduler.NO_PROGRESS_PAUSE_NANOS;
    OutboxLaneQueue.BusyKeys busy = queue.findKeysWithManyRows();
    boolean fits =
        queue.unconfirmedCount() <= 2 * MAX_ROWS_IN_MEMORY
            && queue.unconfirmedBytes() < 2 * MAX_BYTES_IN_MEMORY;
    return fits && busy.otherRows() <= MIN_REFILL_THRESHOLD_ROWS ? busy.keys() : Set.of();
  }

  /**
   * Ends the open request, and uses this answer unless its request was withdrawn.
   *
   * @param lease the present lease of the lane
   */
  public void acceptReadResult(
      OutboxReadRequest request, ReadResult answer, @Nullable LaneLease lease, long nowNanos) {
    boolean valid = request.version() == requestVersion && request.seek().lease().equals(lease);
    withdrawRequest();
    hasUnprocessedReadResult = false;
    if (!valid) {
      mayHaveBacklog = true;
      return;
    }
    List<OutboxRow> rows = answer.rows();
    int before = queue.unconfirmedCount();
    boolean unfinished = stalledRowSkipper.enqueueUnskippedRows(request, answer, nowNanos);
    boolean added = queue.unconfirmedCount() > before;
    if (request.excludesBusyKeys()) {
      nextOtherKeysSearchNanos =
          added
              ? answer.nextOtherKeysSearchNanos()
              : OutboxReadScheduler.laterOf(
                  nextOtherKeysSearchNanos, answer.nextOtherKeysSearchNanos());
      return;
    }
    mayHaveBacklog = answer.mayHaveMore() || unfinished;
    refillThresholdRows = Math.max(MIN_REFILL_THRESHOLD_ROWS, rows.size() / 2);
    lastProgressNanos = added ? nowNanos : lastProgressNanos;
    boolean useful =
        added || unfinished || stalledRowSkipper.readPosition() != request.seek().from();
    nextReadNanos =
        nowNanos + (useful || rows.isEmpty() ? 0 : OutboxReadScheduler.NO_PROGRESS_PAUSE_NANOS);
    if (!rows.isEmpty()) {
      averageBodyBytes = Math.max(1, OutboxRowAccessors.bodyBytes(rows) / rows.size());
    } else if (answer.mayHaveMore()) {
      // The lane's first message may have exceeded the remaining bytes.
      averageBodyBytes = Math.max(averageBodyBytes, TARGET_BYTES_PER_READ / MIN_READ_ROWS);
      nextReadNanos = nowNanos + OutboxReadScheduler.MIN_POLL_PAUSE_NANOS;
    }
  }
}
