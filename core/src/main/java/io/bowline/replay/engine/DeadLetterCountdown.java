// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.transport.Backlog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Counts down the records of the dead-letter topic that a replay still has to process, from the
 * broker's count. Pure.
 */
final class DeadLetterCountdown {
  /** Stands for all lanes, if the broker does not count by lane. */
  private static final int ALL_LANES = -1;

  private final Map<Integer, Long> remainingByLane;
  private final long total;
  private final @Nullable String whyCountIsUnknown;
  private long processedRecordCount;

  private DeadLetterCountdown(
      Map<Integer, Long> remainingByLane, @Nullable String whyCountIsUnknown) {
    this.remainingByLane = new HashMap<>(remainingByLane);
    this.total = remainingByLane.values().stream().mapToLong(Long::longValue).sum();
    this.whyCountIsUnknown = whyCountIsUnknown;
  }

  static DeadLetterCountdown of(Map<Integer, Long> recordCountByLane) {
    return new DeadLetterCountdown(recordCountByLane, null);
  }

  static DeadLetterCountdown of(Backlog backlog) {
    return new DeadLetterCountdown(
        backlog.lanes().isEmpty() ? Map.of(ALL_LANES, backlog.messages()) : backlog.lanes(),
        backlog.quality() == Backlog.Quality.ESTIMATE ? "the broker only estimates it" : null);
  }

  static DeadLetterCountdown unknown(String why) {
    return new DeadLetterCountdown(Map.of(), why);
  }

  boolean isKnown() {
    return whyCountIsUnknown == null;
  }

  /**
   * The warning that reading ended only because nothing more arrived, with the reason why the dead
   * letters could not be counted; null if their count is known.
   */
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
        remainingByLane.containsKey(ALL_LANES) ? ALL_LANES : lane, (_, count) -> count - 1);
  }

  /**
   * Stops counting down these lost lanes. Their processed records may be delivered again, so the
   * count can no longer show their end.
   */
  void onLanesLost(Set<Integer> lanes) {
    remainingByLane.replaceAll(
        (lane, count) -> lane == ALL_LANES || lanes.contains(lane) ? Long.MAX_VALUE : count);
  }

  /** The lanes, of this many, that are not known to be processed to their ends. */
  List<Integer> lanesThatMayHaveMore(int lanes) {
    return IntStream.range(0, lanes)
        .filter(lane ->
            !isKnown()
                || remainingByLane.getOrDefault(lane, remainingByLane.getOrDefault(ALL_LANES, 0L))
                    > 0)
        .boxed()
        .toList();
  }

  /** Whether the count is known, and used up in all lanes but those that ended in another way. */
  boolean hasReachedZero(IntPredicate isLaneAtEnd) {
    return isKnown()
        && remainingByLane.entrySet().stream()
            .allMatch(lane -> lane.getValue() <= 0 || isLaneAtEnd.test(lane.getKey()));
  }
}
