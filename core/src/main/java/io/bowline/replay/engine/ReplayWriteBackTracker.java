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
final class ReplayWriteBackTracker {
  private final Set<Integer> lanesNeedingFullPass = new HashSet<>();
  private final Set<Integer> lanesWithWrittenBackLetter = new HashSet<>();
  private final Set<Integer> finishedLanes = new HashSet<>();

  /** These lanes must be processed to their ends. */
  void requireFullPass(Collection<Integer> lanes) {
    lanesNeedingFullPass.addAll(lanes);
  }

  /** A letter with a key was written back, into another lane if the lanes have changed. */
  void onLetterWrittenBack(int fromLane, int toLane) {
    lanesNeedingFullPass.add(fromLane);
    if (fromLane == toLane) {
      lanesWithWrittenBackLetter.add(fromLane);
    }
  }

  /**
   * Records the end of a lane: a letter that this replay sent itself has arrived, so all that
   * existed when the replay began have been read.
   */
  void markLaneAtEnd(int lane) {
    finishedLanes.add(lane);
  }

  /** The broker delivers these lanes again from their first unacknowledged letters. */
  void onLanesLost(Set<Integer> lanes) {
    finishedLanes.removeAll(lanes);
  }

  boolean needsFullPass(int lane) {
    return lanesNeedingFullPass.contains(lane);
  }

  boolean isAtEnd(int lane) {
    return finishedLanes.contains(lane);
  }

  int finishedLaneCount() {
    return finishedLanes.size();
  }

  /**
   * The lanes that the replay must finish to keep keys in order, and that it has not read to their
   * end or still holds letters of.
   */
  Set<Integer> incompleteLanes(Set<Integer> lanesWithBufferedLetters) {
    Set<Integer> lanes = new TreeSet<>(lanesNeedingFullPass);
    lanes.removeIf(
        lane -> finishedLanes.contains(lane) && !lanesWithBufferedLetters.contains(lane));
    return lanes;
  }

  /**
   * Whether a letter that this replay wrote back to the dead-letter topic must still arrive, so
   * that a pause in deliveries is not the end.
   *
   * @param sharedQueues whether such a letter of one lane may hold back those of other lanes
   */
  boolean awaitsWrittenBackLetter(boolean sharedQueues) {
    return !finishedLanes.containsAll(lanesWithWrittenBackLetter)
        && (!sharedQueues || finishedLanes.isEmpty());
  }
}
