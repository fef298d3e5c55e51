// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * How far a replay has come in each lane. A letter that is written back is then behind newer ones
 * of its key, until the rest of its lane has followed it. Pure; confined to the replaying thread.
 */
final class Rotation {
  private final Set<Integer> begun = new HashSet<>();
  private final Set<Integer> withOwnCopy = new HashSet<>();
  private final Set<Integer> atEnd = new HashSet<>();

  /** These lanes must be processed to their ends. */
  void begin(Collection<Integer> lanes) {
    begun.addAll(lanes);
  }

  /** A letter with a key was written back, into another lane if the lanes have changed. */
  void wroteBack(int from, int to) {
    begun.add(from);
    if (from == to) {
      withOwnCopy.add(from);
    }
  }

  /** A letter of this run arrived, so all that existed when it began were read. */
  void reachedEnd(int lane) {
    atEnd.add(lane);
  }

  /** The broker delivers these lanes again from their first unacknowledged letters. */
  void lost(Set<Integer> lanes) {
    atEnd.removeAll(lanes);
  }

  boolean isBegun(int lane) {
    return begun.contains(lane);
  }

  boolean isAtEnd(int lane) {
    return atEnd.contains(lane);
  }

  int lanesAtEnd() {
    return atEnd.size();
  }

  /**
   * The lanes that are begun and have not reached their end, or of which the run still holds
   * letters.
   */
  Set<Integer> incomplete(Set<Integer> held) {
    Set<Integer> lanes = new TreeSet<>(begun);
    lanes.removeIf(lane -> atEnd.contains(lane) && !held.contains(lane));
    return lanes;
  }

  /**
   * Whether a copy of this run must still arrive, so that silence is not the end.
   *
   * @param sharedQueues whether the copy that ended one lane may hold back those of others
   */
  boolean awaitsOwnCopy(boolean sharedQueues) {
    return !atEnd.containsAll(withOwnCopy) && (!sharedQueues || atEnd.isEmpty());
  }
}
