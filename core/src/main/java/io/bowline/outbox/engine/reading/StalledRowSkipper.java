// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.reading;

import io.bowline.outbox.LaneRead;
import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.LaneSeek.Sum;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.reading.OutboxReadRequest.ReadResult;
import io.bowline.outbox.engine.sending.KeyOrDestination;
import io.bowline.outbox.engine.sending.OutboxLaneQueue;
import io.bowline.outbox.engine.sending.OutboxLaneQueue.RetainedRowTotals;
import io.bowline.outbox.engine.sending.OutboxLaneQueue.StallSummary;
import io.bowline.outbox.engine.sending.OutboxRowAccessors;
import io.bowline.outbox.engine.sending.RelayDestinationRegistry;
import io.bowline.outbox.engine.sending.RowOrderingKey;
import io.bowline.sequence.SequenceKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lets the reads of a lane begin after the rows of stalled destinations and keys, which stay in the
 * store and take no memory. A row is accepted only if the store's sum of ids shows no unread row
 * before the read position, since an unread row could be an earlier one of the same key. Confined
 * to the lane's tasks.
 */
final class StalledRowSkipper {
  /**
   * The cooldown for each skipped row that has to be read again: 1 ms. During it no further stalled
   * key or destination is skipped, or a slow broker would cause one scan of the lane after the
   * other.
   */
  private static final long SKIP_COOLDOWN_PER_REREAD_ROW_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private static final long MAX_SKIP_COOLDOWN_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final RetainedRowTotals NO_ROWS_KEPT = new RetainedRowTotals(0, 0);

  private final OutboxLaneQueue queue;
  private final RelayDestinationRegistry destinations;
  private final OutboxReadScheduler readScheduler;
  private final SkippedRowTracker skippedRows = new SkippedRowTracker();

  /** The number of skipped rows that this lane last reported to {@link OutboxReadScheduler}. */
  private long reportedSkipCount;

  private long idSumCheckedAtNanos;
  private long noNewSkipsUntilNanos;

  /**
   * By how many saved positions the read goes back when the store's checksum of the skipped row ids
   * does not match. The number grows until a checksum matches.
   */
  private int nextRewindSteps = 1;

  /**
   * Whether the last read skipped all its rows, so that the next read is likely to need no checksum
   * of the skipped row ids.
   */
  private boolean lastReadSkippedAll;

  private RetainedRowTotals stalledRowsInMemory = NO_ROWS_KEPT;

  StalledRowSkipper(
      OutboxLaneQueue queue,
      RelayDestinationRegistry destinations,
      OutboxReadScheduler readScheduler,
      long now) {
    this.queue = queue;
    this.destinations = destinations;
    this.readScheduler = readScheduler;
    this.idSumCheckedAtNanos = now;
    this.noNewSkipsUntilNanos = now;
  }

  boolean isSkippingStalledRows() {
    return !skippedRows.skippedRowGroups().isEmpty();
  }

  long readPosition() {
    return skippedRows.lastSkippedRowId();
  }

  boolean didLastReadSkipAll() {
    return lastReadSkippedAll;
  }

  /**
   * The number and size of the rows that stay in memory for stalled keys and destinations, whose
   * other rows are skipped.
   */
  RetainedRowTotals stalledRowsInMemory() {
    return isSkippingStalledRows() ? stalledRowsInMemory : NO_ROWS_KEPT;
  }

  /**
   * Starts to skip the rows of stalled keys and destinations if they delay other rows, and stops
   * skipping those that have recovered.
   *
   * @param memoryFull whether the relay has no memory left
   * @return whether an open request is no longer valid
   */
  boolean updateSkippedGroups(StallSummary stalls, boolean memoryFull, long nowNanos) {
    int groups = skippedRows.skippedRowGroups().size();
    int rows = queue.unconfirmedCount();
    boolean inTheWay =
        isSkippingStalledRows()
            || memoryFull
            || OutboxLaneQueue.canDelayOthers(stalls.rows(), stalls.bytes());
    if (inTheWay && nowNanos - noNewSkipsUntilNanos >= 0) {
      stalls.groups().keySet().forEach(skippedRows::startSkipping);
    }
    if (!isSkippingStalledRows()) {
      return false;
    }
    stalledRowsInMemory =
        queue.evictStalledRows(skippedRows.skippedRowGroups(), skippedRows::recordEviction);
    boolean changed =
        skippedRows.skippedRowGroups().size() != groups || queue.unconfirmedCount() != rows;
    long before = skippedRows.count();
    for (KeyOrDestination group : List.copyOf(skippedRows.skippedRowGroups())) {
      if (!stalls.groups().containsKey(group)) {
        skippedRows.stopSkippingAndRewind(group);
        changed = true;
      }
    }
    if (skippedRows.count() < before) {
      noNewSkipsUntilNanos =
          nowNanos
              + Math.min(
                  MAX_SKIP_COOLDOWN_NANOS,
                  (before - skippedRows.count()) * SKIP_COOLDOWN_PER_REREAD_ROW_NANOS);
    }
    lastReadSkippedAll &= !changed;
    reportSkipCountToScheduler();
    return changed;
  }

  Sum neededIdSumCheck(long nowNanos) {
    if (skippedRows.lastSkippedRowId() == 0 || lastReadSkippedAll) {
      return Sum.NEVER;
    }
    return readScheduler.isIdSumCheckDue(idSumCheckedAtNanos, nowNanos)
        ? Sum.ALWAYS
        : Sum.WITH_ROWS;
  }

  /**
   * The earliest time of the lane's next read: {@code notBefore}, or later if the read needs a
   * checksum of the skipped row ids.
   */
  long earliestReadNanos(long notBefore, Sum sum) {
    return sum == Sum.NEVER
        ? notBefore
        : OutboxReadScheduler.laterOf(
            notBefore, readScheduler.earliestIdSumCheckNanos(idSumCheckedAtNanos));
  }

  /**
   * Builds a seek that begins at the last skipped row, and lists that row as known. The store then
   * returns the row only if it holds another message, as after a restore, which the sum of ids
   * alone would not reveal.
   */
  LaneSeek buildSeek(LaneRead read, Set<SequenceKey> excludedKeys, Sum sum) {
    skippedRows.adjustRowsExcludedFromRead(read.known());
    return new LaneSeek(read, skippedRows.lastSkippedRowId(), excludedKeys, sum);
  }

  /**
   * Adds the rows that are not skipped to the queue. A read that excludes busy keys does not
   * advance the read position.
   *
   * @return whether the lane has to be read again, since its position moved or needs a sum
   */
  boolean enqueueUnskippedRows(OutboxReadRequest request, ReadResult answer, long nowNanos) {
    List<OutboxRow> rows = answer.rows();
    long position = skippedRows.lastSkippedRowId();
    Long sum = answer.sumOfIds();
    if ((sum != null && sum != skippedRows.sumOfIds())
        || (position > 0 && !rows.isEmpty() && rows.getFirst().id() == position)) {
      skippedRows.rewind(nextRewindSteps);
      nextRewindSteps = Math.min(4 * nextRewindSteps, SkippedRowTracker.MAX_REWIND_POINTS);
      lastReadSkippedAll = false;
      reportSkipCountToScheduler();
      return true;
    }
    if (sum != null || position == 0) {
      nextRewindSteps = 1;
      idSumCheckedAtNanos = nowNanos;
    }
    List<OutboxRow> fresh = isSkippingStalledRows() ? new ArrayList<>() : rows;
    for (OutboxRow row : isSkippingStalledRows() ? rows : List.<OutboxRow>of()) {
      boolean reused = queue.isRowIdReused(row);
      if (reused) {
        // The key is skipped until the next update resumes it.
        skippedRows.startSkipping(RowOrderingKey.of(row));
      }
      KeyOrDestination group = skippedGroupOf(row);
      if (group == null && sum == null && position > 0) {
        lastReadSkippedAll = false;
        reportSkipCountToScheduler();
        return true;
      } else if (group == null) {
        fresh.add(row);
      } else if (!request.excludesBusyKeys()) {
        skippedRows.skip(group, row.id(), OutboxRowAccessors.messageId(row), reused);
      }
    }
    queue.add(fresh);
    reportSkipCountToScheduler();
    lastReadSkippedAll =
        skippedRows.lastSkippedRowId() != position && answer.mayHaveMore() && fresh.isEmpty();
    return lastReadSkippedAll;
  }

  private @Nullable KeyOrDestination skippedGroupOf(OutboxRow row) {
    for (KeyOrDestination group :
        List.of(
            destinations.placeholderBeforeLookup(row),
            destinations.destinationOf(row),
            RowOrderingKey.of(row))) {
      if (skippedRows.skippedRowGroups().contains(group)) {
        return group;
      }
    }
    return null;
  }

  private void reportSkipCountToScheduler() {
    if (skippedRows.count() != reportedSkipCount) {
      readScheduler.adjustSkippedRowCount(skippedRows.count() - reportedSkipCount);
      reportedSkipCount = skippedRows.count();
    }
  }

  void clear() {
    skippedRows.clear();
    lastReadSkippedAll = false;
    reportSkipCountToScheduler();
  }
}
