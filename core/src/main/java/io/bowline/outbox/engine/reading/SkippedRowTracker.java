// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.reading;

import io.bowline.outbox.engine.sending.KeyOrDestination;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The read position in a lane some of whose rows are skipped: those of stalled groups, which are
 * destinations and keys. Of skipped rows only the sum of their ids is kept. If the store has
 * another sum below the position, a row was committed late or removed, and the position goes back.
 * The position is the id of the last skipped row. Pure.
 */
final class SkippedRowTracker {
  /** The number of skipped rows between two positions to which a lane's read can be rewound. */
  private static final int ROWS_PER_REWIND_POINT = 256;

  /**
   * The most rewind points that are kept; a rewind past the oldest reads the lane from its start.
   */
  static final int MAX_REWIND_POINTS = 4_096;

  private static final RewindPoint LANE_START = new RewindPoint(0, "", 0, 0);

  /** The lowest skipped row id of each stalled key or destination. */
  private final Map<KeyOrDestination, Long> firstSkippedIdByGroup = new HashMap<>();

  private final Deque<RewindPoint> rewindPoints = new ArrayDeque<>();

  /**
   * The ids of skipped rows that the store has reused, as after a restore, while the relay still
   * had another message in memory under them.
   */
  private final TreeSet<Long> reusedRowIds = new TreeSet<>();

  private RewindPoint lastSkipped = LANE_START;

  /** A skipped row, with the number and the sum of the ids of the rows skipped up to it. */
  private record RewindPoint(long rowId, String messageId, long skippedCount, long sumOfIds) {}

  /** A view of the stalled keys and destinations whose rows are skipped. */
  Set<KeyOrDestination> skippedRowGroups() {
    return firstSkippedIdByGroup.keySet();
  }

  /** The id of the last skipped row; 0 if no row is skipped. */
  long lastSkippedRowId() {
    return lastSkipped.rowId;
  }

  /** How many rows were skipped. */
  long count() {
    return lastSkipped.skippedCount;
  }

  /** Skips the rows of this stalled key or destination from now on. */
  void startSkipping(KeyOrDestination group) {
    firstSkippedIdByGroup.putIfAbsent(group, Long.MAX_VALUE);
  }

  /**
   * Records that a row of a stalled key or destination was evicted from memory, and moves the read
   * position back to before the row.
   */
  void recordEviction(KeyOrDestination group, long rowId) {
    firstSkippedIdByGroup.merge(group, rowId, Math::min);
    rewindBefore(rowId);
  }

  /**
   * Stops skipping the rows of a key or destination, and moves the read position back to before its
   * first skipped row.
   */
  void stopSkippingAndRewind(KeyOrDestination group) {
    Long first = firstSkippedIdByGroup.remove(group);
    if (firstSkippedIdByGroup.isEmpty()) {
      clear();
    } else if (first != null) {
      rewindBefore(first);
    }
  }

  /** Skips a row that was just read, and advances the read position to it. */
  void skip(KeyOrDestination group, long rowId, String messageId, boolean idIsReused) {
    firstSkippedIdByGroup.merge(group, rowId, Math::min);
    lastSkipped =
        new RewindPoint(
            rowId, messageId, lastSkipped.skippedCount + 1, lastSkipped.sumOfIds + rowId);
    if (idIsReused) {
      reusedRowIds.add(rowId);
    }
    if (lastSkipped.skippedCount % ROWS_PER_REWIND_POINT == 0) {
      rewindPoints.addLast(lastSkipped);
      if (rewindPoints.size() > MAX_REWIND_POINTS) {
        rewindPoints.removeFirst();
      }
    }
  }

  /** The expected sum of the row ids up to the read position, without the rows in memory. */
  long sumOfIds() {
    return lastSkipped.sumOfIds;
  }

  /**
   * Adds the last skipped row to the rows that a read leaves out, and removes from them the ids
   * that the store has reused.
   */
  void adjustRowsExcludedFromRead(Map<Long, String> messageIdsByRow) {
    reusedRowIds.forEach(messageIdsByRow::remove);
    if (lastSkipped.rowId > 0) {
      messageIdsByRow.put(lastSkipped.rowId, lastSkipped.messageId);
    }
  }

  /** Moves the read position back by this many rewind points. */
  void rewind(int rewindPointCount) {
    for (int i = 0; i < rewindPointCount && lastSkipped.rowId > 0; i++) {
      rewindBefore(lastSkipped.rowId);
    }
  }

  private void rewindBefore(long rowId) {
    if (lastSkipped.rowId < rowId) {
      return;
    }
    while (!rewindPoints.isEmpty() && rewindPoints.getLast().rowId >= rowId) {
      rewindPoints.removeLast();
    }
    lastSkipped = rewindPoints.isEmpty() ? LANE_START : rewindPoints.getLast();
    reusedRowIds.tailSet(lastSkipped.rowId, false).clear();
  }

  void clear() {
    firstSkippedIdByGroup.clear();
    rewindBefore(0);
  }
}
