// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.transport.Backlog;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Counts down the records of the dead-letter topic that a replay still has to process, from the
 * broker's count. Pure.
 */
final class Countdown {
  /** Stands for all lanes, if the broker does not count by lane. */
  private static final int ALL_LANES = -1;

  private final Map<Integer, Long> remainingByLane;
  private final long total;
  private final @Nullable String whyCountIsUnknown;
  private long processedRecordCount;

  private Countdown(Map<Integer, Long> remainingByLane, @Nullable String whyCountIsUnknown) {
    this.remainingByLane = new HashMap<>(remainingByLane);
    this.total = remainingByLane.values().stream().mapToLong(Long::longValue).sum();
    this.whyCountIsUnknown = whyCountIsUnknown;
  }

  static Countdown of(Map<Integer, Long> recordCountByLane) {
    return new Countdown(recordCountByLane, null);
  }

  static Countdown of(Backlog backlog) {
    return new Countdown(
        backlog.lanes().isEmpty() ? Map.of(ALL_LANES, backlog.messages()) : backlog.lanes(),
        backlog.quality() == Backlog.Quality.ESTIMATE ? "the broker only estimates it" : null);
  }

  static Countdown unknown(String why) {
    return new Countdown(Map.of(), why);
  }

  boolean isKnown() {
    return whyCountIsUnknown == null;
  }

  /** Says that silence was taken for the end, and why; null if the count is known. */
  @Nullable String uncertainEndWarning() {
    return whyCountIsUnknown == null
        ? null
        : "There may be more dead letters: none arrived any more, but their number is not known: "
            + whyCountIsUnknown;
  }

  long total() {
    return total;
  }

  long processedRecordCount() {
    return processedRecordCount;
  }

  void countProcessedRecord(int lane) {
    processedRecordCount++;
    remainingByLane.computeIfPresent(
        remainingByLane.containsKey(ALL_LANES) ? ALL_LANES : lane, (same, count) -> count - 1);
  }

  /** Records that were passed may come again, so counting cannot show the end of these lanes. */
  void onLanesLost(Set<Integer> lanes) {
    remainingByLane.replaceAll(
        (lane, count) -> lane == ALL_LANES || lanes.contains(lane) ? Long.MAX_VALUE : count);
  }

  /** Whether the count is known, and used up in all lanes but those that ended in another way. */
  boolean hasReachedZero(IntPredicate isLaneAtEnd) {
    return isKnown()
        && remainingByLane.entrySet().stream()
            .allMatch(lane -> lane.getValue() <= 0 || isLaneAtEnd.test(lane.getKey()));
  }
}
