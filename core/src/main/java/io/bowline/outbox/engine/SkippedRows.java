// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;

/**
 * The read position in a lane some of whose rows are skipped: those of stalled groups, which are
 * destinations and keys. Of skipped rows only the sum of their ids is kept. If the store has
 * another sum below the position, a row was committed late or removed, and the position goes back.
 * Pure.
 */
final class SkippedRows {
  /** The number of skipped rows between two positions to go back to. */
  private static final int MARKED_EVERY = 256;

  /** The most of those positions; without one, the lane is read from its start. */
  private static final int MOST_MARKS = 4_096;

  private static final Mark START = new Mark(0, 0, 0, new Last(0, ""));

  /** For each group the lowest id that was skipped. */
  private final Map<RowGroup, Long> groups = new HashMap<>();

  private final Deque<Mark> marks = new ArrayDeque<>();

  /** The rows up to the position that were not skipped. */
  private final TreeSet<Long> taken = new TreeSet<>();

  private long position;
  private long count;
  private long sum;
  private Last last = START.last;

  /** The last row that was skipped; its id is 0 if there is none. */
  record Last(long id, String messageId) {}

  /** A former position, with the number and the sum of the ids of the rows skipped up to it. */
  private record Mark(long position, long count, long sum, Last last) {}

  /** The groups whose rows are skipped; a view. */
  Set<RowGroup> groups() {
    return groups.keySet();
  }

  /** The id of the last row that was read. */
  long position() {
    return position;
  }

  /** How many rows were skipped. */
  long count() {
    return count;
  }

  /** Skips the rows of this group from now on. */
  void add(RowGroup group) {
    groups.putIfAbsent(group, Long.MAX_VALUE);
  }

  /** A row of this group was read before, and is no longer in memory. */
  void evicted(RowGroup group, long id) {
    groups.merge(group, id, Math::min);
    backBefore(id);
  }

  /** The rows of this group are read again, from the first skipped one on. */
  void resume(RowGroup group) {
    Long first = groups.remove(group);
    if (groups.isEmpty()) {
      clear();
    } else if (first != null) {
      backBefore(first);
    }
  }

  /** The next row was read, and is skipped. */
  void skipped(RowGroup group, long id, String messageId) {
    groups.merge(group, id, Math::min);
    last = new Last(id, messageId);
    position = id;
    sum += id;
    if (++count % MARKED_EVERY == 0) {
      marks.addLast(new Mark(position, count, sum, last));
      if (marks.size() > MOST_MARKS) {
        marks.removeFirst();
      }
    }
  }

  /** The next row was read, and is not skipped. */
  void taken(long id) {
    position = id;
    taken.add(id);
  }

  /** Forgets taken rows that have left the lane. */
  void retain(LongPredicate waits) {
    taken.removeIf(id -> !waits.test(id));
  }

  /** The sum of the ids that the store should have up to the position. */
  long expectedSum() {
    long all = sum;
    for (long id : taken) {
      all += id;
    }
    return all;
  }

  Last lastSkipped() {
    return last;
  }

  /** The highest id that the store should have up to the position; 0 if none. */
  long highestId() {
    return taken.isEmpty() ? last.id : Math.max(last.id, taken.last());
  }

  /** Goes back by this many marks. */
  void back(int steps) {
    for (int i = 0; i < steps && position > 0; i++) {
      backBefore(position);
    }
  }

  private void backBefore(long id) {
    if (position < id) {
      return;
    }
    while (!marks.isEmpty() && marks.getLast().position >= id) {
      marks.removeLast();
    }
    Mark mark = marks.isEmpty() ? START : marks.getLast();
    position = mark.position;
    count = mark.count;
    sum = mark.sum;
    last = mark.last;
    taken.tailSet(position, false).clear();
  }

  void clear() {
    groups.clear();
    backBefore(0);
  }
}
