// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.engine.ThrottledLog;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Says why a subscription cannot read, by the most specific cause that is known. Times are those of
 * {@code System.nanoTime}. Confined to the polling thread.
 */
final class ReadFailureReporter {

  /** Joining may take this long before it is reported: a rebalance waits for all members. */
  static final long JOIN_GRACE_NANOS = TimeUnit.SECONDS.toNanos(30);

  /**
   * A failed look-up of the topic is not reported if records have arrived within this time, since
   * the broker was then only slow.
   */
  private static final long RECENT_ARRIVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The most causes that one description of a read failure lists. */
  private static final int MAX_LISTED_CAUSES = 3;

  private final SubscribedTopicMonitor topicMonitor;
  private final StartPositionResolver positions;
  private final PollFailureTracker pollFailures;
  private final UnreadableLaneDetector silentLanes;
  private final String topicAndGroup;
  private final ThrottledLog throttledLog = new ThrottledLog(ReadFailureReporter.class);
  private boolean joined = true;
  private long joiningSinceNanos;
  private boolean recordsArrived;
  private long lastArrivalNanos;

  /**
   * Collects the causes of read failures from these sources.
   *
   * @param topicAndGroup topic and group, for the log
   */
  ReadFailureReporter(
      SubscribedTopicMonitor topicMonitor,
      StartPositionResolver positions,
      PollFailureTracker pollFailures,
      UnreadableLaneDetector silentLanes,
      String topicAndGroup) {
    this.topicMonitor = topicMonitor;
    this.positions = positions;
    this.pollFailures = pollFailures;
    this.silentLanes = silentLanes;
    this.topicAndGroup = topicAndGroup;
  }

  /**
   * Records that the consumer has begun to join its group, so that a join that takes too long can
   * be reported.
   */
  void onJoinStarted(long now) {
    joined = false;
    joiningSinceNanos = now;
  }

  /**
   * Records that the consumer has joined its group and received an assignment, which may be empty.
   */
  void onJoined() {
    joined = true;
  }

  /** Records that a lane's position has advanced, which shows that reading works. */
  void onLaneAdvanced(int lane, long now) {
    pollFailures.onLaneAdvanced(lane);
    recordsArrived = true;
    lastArrivalNanos = now;
  }

  /**
   * What was seen, on which lanes, and what to do; empty if reading works.
   *
   * @param positionsByFetchedLane the positions of the lanes that the client fetches at present
   */
  Optional<String> describe(Map<Integer, Long> positionsByFetchedLane, long now) {
    Optional<String> ofAll = describeGeneralFailure(now);
    if (ofAll.isPresent()) {
      return ofAll;
    }
    Map<Integer, Long> wanted = new HashMap<>(positionsByFetchedLane);
    positions
        .lanesAwaitingPosition()
        .forEach(lane -> wanted.put(lane, UnreadableLaneDetector.UNKNOWN_POSITION));
    Map<Integer, String> hidden = silentLanes.findUnreadableLanes(wanted, now);
    if (!hidden.isEmpty()) {
      throttledLog.warn("Cannot read {}, {}", topicAndGroup, formatLaneFailures(hidden));
    }
    Map<Integer, String> lanes = new HashMap<>(positions.failuresByLane());
    lanes.putAll(hidden);
    lanes.putAll(pollFailures.describeLaneFailures(now, positionsByFetchedLane::containsKey));
    return lanes.isEmpty() ? Optional.empty() : Optional.of(formatLaneFailures(lanes));
  }

  private Optional<String> describeGeneralFailure(long now) {
    boolean arriving = recordsArrived && now - lastArrivalNanos < RECENT_ARRIVAL_NANOS;
    return topicMonitor
        .lastLookupFailure()
        .filter(_ -> !arriving)
        .or(() -> pollFailures.describeGeneralFailure(now))
        .or(() -> describeJoinFailure(now));
  }

  private Optional<String> describeJoinFailure(long now) {
    return joined || now - joiningSinceNanos < JOIN_GRACE_NANOS
        ? Optional.empty()
        : Optional.of(
            "this member has not joined its group. A rebalance waits for a member that has crashed"
                + " (session.timeout.ms) or does not poll; otherwise check the group's coordinator"
                + " and the topic __consumer_offsets");
  }

  private static String formatLaneFailures(Map<Integer, String> reasonsByLane) {
    Map<String, List<Integer>> byCause = new LinkedHashMap<>();
    new TreeMap<>(reasonsByLane)
        .forEach((lane, why) -> byCause.computeIfAbsent(why, _ -> new ArrayList<>()).add(lane));
    List<String> parts = new ArrayList<>();
    List<Integer> others = new ArrayList<>();
    byCause.forEach((why, some) -> {
      if (parts.size() < MAX_LISTED_CAUSES) {
        parts.add(formatLanes(some) + ": " + why);
      } else {
        others.addAll(some);
      }
    });
    if (!others.isEmpty()) {
      parts.add(formatLanes(others) + " cannot be read either");
    }
    return String.join("; ", parts);
  }

  private static String formatLanes(List<Integer> lanes) {
    return lanes.stream()
        .sorted()
        .map(String::valueOf)
        .collect(Collectors.joining(", ", lanes.size() == 1 ? "lane " : "lanes ", ""));
  }
}
