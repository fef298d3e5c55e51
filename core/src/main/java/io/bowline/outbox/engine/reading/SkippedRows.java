// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.reading;

import io.bowline.outbox.engine.sending.RowGroup;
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
final class SkippedRows {
  /** The number of skipped rows between two marks, which are the positions to rewind to. */
  private static final int ROWS_PER_MARK = 256;

  /** The most marks that are kept; a rewind past the oldest reads the lane from its start. */
  static final int MAX_MARKS = 4_096;

  private static final Mark LANE_START = new Mark(0, "", 0, 0);

  /** For each group the lowest id that was skipped. */
  private final Map<RowGroup, Long> firstSkippedIdByGroup = new HashMap<>();

  private final Deque<Mark> marks = new ArrayDeque<>();

  /** Skipped row ids under which the lane still held other messages, as after a restore. */
  private final TreeSet<Long> reusedIds = new TreeSet<>();

  private Mark lastSkipped = LANE_START;

  /** A skipped row, with the number and the sum of the ids of the rows skipped up to it. */
  private record Mark(long position, String messageId, long count, long sumOfIds) {}

  /** The groups whose rows are skipped; a view. */
  Set<RowGroup> groups() {
    return firstSkippedIdByGroup.keySet();
  }

  /** The id of the last skipped row; 0 if no row is skipped. */
  long position() {
    return lastSkipped.position;
  }

  /** How many rows were skipped. */
  long count() {
    return lastSkipped.count;
  }

  /** Skips the rows of this group from now on. */
  void startSkipping(RowGroup group) {
    firstSkippedIdByGroup.putIfAbsent(group, Long.MAX_VALUE);
  }

  /** Records that a row of this group was evicted from memory, and rewinds to before the row. */
  void recordEviction(RowGroup group, long id) {
    firstSkippedIdByGroup.merge(group, id, Math::min);
    rewindBefore(id);
  }

  /** Stops skipping a group, and rewinds to before its first skipped row. */
  void resume(RowGroup group) {
    Long first = firstSkippedIdByGroup.remove(group);
    if (firstSkippedIdByGroup.isEmpty()) {
      clear();
    } else if (first != null) {
      rewindBefore(first);
    }
  }

  /** Skips a row that was just read, and advances the read position to it. */
  void skip(RowGroup group, long id, String messageId, boolean idIsReused) {
    firstSkippedIdByGroup.merge(group, id, Math::min);
    lastSkipped = new Mark(id, messageId, lastSkipped.count + 1, lastSkipped.sumOfIds + id);
    if (idIsReused) {
      reusedIds.add(id);
    }
    if (lastSkipped.count % ROWS_PER_MARK == 0) {
      marks.addLast(lastSkipped);
      if (marks.size() > MAX_MARKS) {
        marks.removeFirst();
      }
    }
  }

  /** The expected sum of the row ids up to the read position, without the rows in memory. */
  long sumOfIds() {
    return lastSkipped.sumOfIds;
  }

  /** Adds the last skipped row to the known rows of a read, and removes the reused ids. */
  void adjustKnownRows(Map<Long, String> known) {
    reusedIds.forEach(known::remove);
    if (lastSkipped.position > 0) {
      known.put(lastSkipped.position, lastSkipped.messageId);
    }
  }

  /** Rewinds the read position by this many marks. */
  void rewind(int steps) {
    for (int i = 0; i < steps && lastSkipped.position > 0; i++) {
      rewindBefore(lastSkipped.position);
    }
  }

  private void rewindBefore(long id) {
    if (lastSkipped.position < id) {
      return;
    }
    while (!marks.isEmpty() && marks.getLast().position >= id) {
      marks.removeLast();
    }
    lastSkipped = marks.isEmpty() ? LANE_START : marks.getLast();
    reusedIds.tailSet(lastSkipped.position, false).clear();
  }

  void clear() {
    firstSkippedIdByGroup.clear();
    rewindBefore(0);
  }
}
