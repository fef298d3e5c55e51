// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.reading;

import io.bowline.outbox.LaneRead;
import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.LaneSeek.Sum;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.reading.Request.Answer;
import io.bowline.outbox.engine.sending.Destinations;
import io.bowline.outbox.engine.sending.LaneQueue;
import io.bowline.outbox.engine.sending.LaneQueue.Kept;
import io.bowline.outbox.engine.sending.LaneQueue.Stalls;
import io.bowline.outbox.engine.sending.OrderKey;
import io.bowline.outbox.engine.sending.RowGroup;
import io.bowline.outbox.engine.sending.Rows;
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
final class LaneBypass {
  /**
   * For each skipped row that has to be read again, no further group is skipped for 1 ms: a slow
   * broker would otherwise cause one scan of the lane after the other.
   */
  private static final long COOLDOWN_PER_ROW_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private static final long MAX_COOLDOWN_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final Kept NO_ROWS_KEPT = new Kept(0, 0);

  private final LaneQueue queue;
  private final Destinations destinations;
  private final ReadPace pace;
  private final SkippedRows skippedRows = new SkippedRows();

  /** The number of skipped rows that this lane last reported to {@link ReadPace}. */
  private long reportedSkipCount;

  private long sumCheckedAtNanos;
  private long cooldownUntilNanos;

  /** How many marks the read position rewinds after a wrong sum of ids; grows until one matches. */
  private int marksToRewind = 1;

  /** Whether the last read skipped all its rows, so that the next one is likely to need no sum. */
  private boolean scanning;

  private Kept keptRows = NO_ROWS_KEPT;

  LaneBypass(LaneQueue queue, Destinations destinations, ReadPace pace, long now) {
    this.queue = queue;
    this.destinations = destinations;
    this.pace = pace;
    this.sumCheckedAtNanos = now;
    this.cooldownUntilNanos = now;
  }

  boolean isActive() {
    return !skippedRows.groups().isEmpty();
  }

  long readPosition() {
    return skippedRows.position();
  }

  boolean isScanning() {
    return scanning;
  }

  /** The rows of skipped groups that are in memory. */
  Kept keptRows() {
    return isActive() ? keptRows : NO_ROWS_KEPT;
  }

  /**
   * Skips the groups that are stalled, if their rows are in the way, and resumes the others.
   *
   * @param memoryFull whether the relay has no memory left
   * @return whether an open request is no longer valid
   */
  boolean updateSkippedGroups(Stalls stalls, boolean memoryFull, long now) {
    int groups = skippedRows.groups().size();
    int rows = queue.size();
    boolean inTheWay =
        isActive() || memoryFull || LaneQueue.canDelayOthers(stalls.rows(), stalls.bytes());
    if (inTheWay && now - cooldownUntilNanos >= 0) {
      stalls.groups().keySet().forEach(skippedRows::startSkipping);
    }
    if (!isActive()) {
      return false;
    }
    keptRows = queue.evictGroups(skippedRows.groups(), skippedRows::recordEviction);
    boolean changed = skippedRows.groups().size() != groups || queue.size() != rows;
    long before = skippedRows.count();
    for (RowGroup group : List.copyOf(skippedRows.groups())) {
      if (!stalls.groups().containsKey(group)) {
        skippedRows.resume(group);
        changed = true;
      }
    }
    if (skippedRows.count() < before) {
      cooldownUntilNanos =
          now
              + Math.min(
                  MAX_COOLDOWN_NANOS, (before - skippedRows.count()) * COOLDOWN_PER_ROW_NANOS);
    }
    scanning &= !changed;
    reportSkippedRows();
    return changed;
  }

  Sum neededSum(long now) {
    if (skippedRows.position() == 0 || scanning) {
      return Sum.NEVER;
    }
    return pace.isSumDue(sumCheckedAtNanos, now) ? Sum.ALWAYS : Sum.WITH_ROWS;
  }

  /** When a request may be served: at {@code notBefore}, or later if it needs a sum of ids. */
  long dueAt(long notBefore, Sum sum) {
    return sum == Sum.NEVER
        ? notBefore
        : ReadPace.laterOf(notBefore, pace.sumAllowedAt(sumCheckedAtNanos));
  }

  /**
   * Builds a seek that begins at the last skipped row, and lists that row as known. The store then
   * returns the row only if it holds another message, as after a restore, which the sum of ids
   * alone would not reveal.
   */
  LaneSeek buildSeek(LaneRead read, Set<SequenceKey> except, Sum sum) {
    skippedRows.adjustKnownRows(read.known());
    return new LaneSeek(read, skippedRows.position(), except, sum);
  }

  /**
   * Adds the rows that are not skipped to the queue. A search leaves the position where it is.
   *
   * @return whether the lane has to be read again, since its position moved or needs a sum
   */
  boolean addToQueue(Request request, Answer answer, long now) {
    List<OutboxRow> rows = answer.rows();
    long position = skippedRows.position();
    Long sum = answer.sumOfIds();
    if ((sum != null && sum != skippedRows.sumOfIds())
        || (position > 0 && !rows.isEmpty() && rows.get(0).id() == position)) {
      skippedRows.rewind(marksToRewind);
      marksToRewind = Math.min(4 * marksToRewind, SkippedRows.MAX_MARKS);
      scanning = false;
      reportSkippedRows();
      return true;
    }
    if (sum != null || position == 0) {
      marksToRewind = 1;
      sumCheckedAtNanos = now;
    }
    List<OutboxRow> fresh = isActive() ? new ArrayList<>() : rows;
    for (OutboxRow row : isActive() ? rows : List.<OutboxRow>of()) {
      boolean reused = queue.containsAnotherUnderIdOf(row);
      if (reused) {
        skippedRows.startSkipping(
            OrderKey.of(row)); // the key is skipped until the next update resumes it
      }
      RowGroup group = skippedGroupOf(row);
      if (group == null && sum == null && position > 0) {
        scanning = false;
        reportSkippedRows();
        return true;
      } else if (group == null) {
        fresh.add(row);
      } else if (!request.isSearch()) {
        skippedRows.skip(group, row.id(), Rows.messageId(row), reused);
      }
    }
    queue.add(fresh);
    reportSkippedRows();
    scanning = skippedRows.position() != position && answer.mayHaveMore() && fresh.isEmpty();
    return scanning;
  }

  private @Nullable RowGroup skippedGroupOf(OutboxRow row) {
    for (RowGroup group :
        List.of(destinations.beforeLookup(row), destinations.of(row), OrderKey.of(row))) {
      if (skippedRows.groups().contains(group)) {
        return group;
      }
    }
    return null;
  }

  private void reportSkippedRows() {
    if (skippedRows.count() != reportedSkipCount) {
      pace.addSkipped(skippedRows.count() - reportedSkipCount);
      reportedSkipCount = skippedRows.count();
    }
  }

  void clear() {
    skippedRows.clear();
    scanning = false;
    reportSkippedRows();
  }
}
