// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.engine.Backoff;
import io.bowline.engine.CauseChain;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the poll failures that do not end a subscription. While one partition fails, Kafka's
 * client throws in each poll and returns no records of the others, so that lane backs off between
 * attempts. If the exception names no partition, the lanes are read one at a time until it is
 * thrown again. Times are those of {@code System.nanoTime}. Pure; confined to the polling thread.
 */
final class PollFailureTracker {
  /** How long a lane is paused after its first failed poll. The pause doubles with each failure. */
  static final long FIRST_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final Duration MAX_BACKOFF = Duration.ofSeconds(16);

  /**
   * A poll failure that has not recurred for this long is no longer reported, even if no record has
   * arrived since.
   */
  static final long FAILURE_EXPIRY_NANOS = TimeUnit.SECONDS.toNanos(30);

  /**
   * How long each lane is read alone in the first search for a failing lane. The time doubles after
   * each search without a result.
   */
  static final long FIRST_PROBE_DURATION_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private static final long MAX_PROBE_DURATION_NANOS = TimeUnit.SECONDS.toNanos(4);

  private static final Pattern CODEC_PATTERN =
      Pattern.compile("zstd|snappy|lz4", Pattern.CASE_INSENSITIVE);

  private static final class LaneFailure {
    final String reason;
    final boolean namesPartition;
    final Backoff backoff = Backoff.doubling(Duration.ofNanos(FIRST_BACKOFF_NANOS), MAX_BACKOFF);

    /** The end of the lane's backoff, or the last time that the lane was seen paused. */
    long retriedSinceNanos;

    LaneFailure(String reason, boolean namesPartition) {
      this.namesPartition = namesPartition;
      this.reason = reason;
    }
  }

  /**
   * Finds the partition in an exception's message, since the client's exceptions have no field for
   * it.
   */
  private final Pattern partitionPattern;

  private final Map<Integer, LaneFailure> failuresByLane = new HashMap<>();

  /** The last exception that named no lane. */
  private @Nullable Throwable lastFailureWithoutLane;

  /**
   * The JVM {@code Error} that the last failed poll threw, or null. An error names no lane, so it
   * is kept as the cause for the client's next exception, which may name one.
   */
  private @Nullable Throwable lastJvmError;

  private long firstGeneralFailureNanos;
  private long lastGeneralFailureNanos;

  /** The lanes that are read one at a time to find the failing one. */
  private List<Integer> suspectLanes = List.of();

  private long laneSearchStartNanos;
  private long laneProbeDurationNanos;
  private long nextProbeDurationNanos = FIRST_PROBE_DURATION_NANOS;

  PollFailureTracker(String topic) {
    partitionPattern = Pattern.compile(" " + Pattern.quote(topic) + "-(\\d{1,9})(?:[.= ]|$)");
  }

  /** The lane that the client could not read; empty if that is not known. */
  OptionalInt findFailedLane(Throwable thrown, IntPredicate isFetching) {
    OptionalInt named = parseLane(thrown);
    if (named.isPresent() || !isBatchFailure(thrown)) {
      return named;
    }
    int[] alone = suspectLanes.stream().mapToInt(lane -> lane).filter(isFetching).toArray();
    if (alone.length == 1) {
      return OptionalInt.of(alone[0]);
    }
    return failuresByLane.entrySet().stream()
        .filter(lane -> !lane.getValue().namesPartition)
        .mapToInt(Map.Entry::getKey)
        .filter(isFetching)
        .findAny();
  }

  private OptionalInt parseLane(Throwable thrown) {
    String message = String.valueOf(thrown.getMessage());
    Matcher named = partitionPattern.matcher(message);
    return message.contains("fetch") && named.find()
        ? OptionalInt.of(Integer.parseInt(named.group(1)))
        : OptionalInt.empty();
  }

  /** Whether an exception was thrown for a batch of one lane, although it may name no lane. */
  static boolean isBatchFailure(Throwable thrown) {
    return thrown instanceof Error || thrown instanceof CorruptRecordException;
  }

  /**
   * Starts the search for the lane that makes polls fail: the given lanes are read one at a time,
   * except those already known to fail.
   */
  void startFailingLaneSearch(List<Integer> candidateLanes, long now) {
    suspectLanes =
        candidateLanes.stream().filter(lane -> !failuresByLane.containsKey(lane)).toList();
    laneSearchStartNanos = now;
    laneProbeDurationNanos = nextProbeDurationNanos;
    nextProbeDurationNanos = Math.min(MAX_PROBE_DURATION_NANOS, 2 * laneProbeDurationNanos);
  }

  /**
   * Records that a lane could not be read at this offset, and starts its backoff.
   *
   * @return what was seen and what to do
   */
  String recordLaneFailure(int lane, long offset, Throwable thrown, long now) {
    if (suspectLanes.contains(lane)) { // the search continues: a missing codec affects many lanes
      suspectLanes = suspectLanes.subList(suspectLanes.indexOf(lane) + 1, suspectLanes.size());
      laneSearchStartNanos = now;
      nextProbeDurationNanos = FIRST_PROBE_DURATION_NANOS;
    }
    Throwable cause = lastJvmError != null && thrown.getCause() == null ? lastJvmError : thrown;
    lastJvmError = null;
    lastFailureWithoutLane = null;
    // The first cause is kept: later attempts only find that a class could not be initialized.
    LaneFailure failure =
        failuresByLane.computeIfAbsent(
            lane,
            _ -> new LaneFailure(describeFailureAt(offset, cause), parseLane(cause).isPresent()));
    failure.retriedSinceNanos = now + failure.backoff.recordFailure(now);
    return failure.reason;
  }

  /**
   * Records a failed poll whose exception names no lane.
   *
   * @return what was seen and what to do
   */
  String recordGeneralFailure(Throwable thrown, long now) {
    if (lastFailureWithoutLane == null || now - lastGeneralFailureNanos >= FAILURE_EXPIRY_NANOS) {
      firstGeneralFailureNanos = now;
    }
    lastFailureWithoutLane = thrown;
    lastJvmError = thrown instanceof Error ? thrown : null;
    lastGeneralFailureNanos = now;
    return describePollFailure(thrown);
  }

  /** Whether a lane waits for its next attempt. */
  boolean isBackingOff(int lane, long now) {
    if (!suspectLanes.isEmpty()) {
      long place = (now - laneSearchStartNanos) / laneProbeDurationNanos;
      if (place < suspectLanes.size()) {
        return lane != suspectLanes.get((int) place);
      }
      suspectLanes = List.of();
    }
    LaneFailure failure = failuresByLane.isEmpty() ? null : failuresByLane.get(lane);
    return failure != null && !failure.backoff.isWaitOver(now);
  }

  /** Clears a lane's failure after its position has advanced. */
  void onLaneAdvanced(int lane) {
    failuresByLane.remove(lane);
    lastFailureWithoutLane = null;
  }

  /** Forgets the failures of lanes that were revoked or get another position. */
  void dropLanes(Set<Integer> droppedLanes) {
    failuresByLane.keySet().removeAll(droppedLanes);
  }

  /** Why polls fail for all lanes. A single exception does not count. */
  Optional<String> describeGeneralFailure(long now) {
    return lastFailureWithoutLane != null
            && lastGeneralFailureNanos - firstGeneralFailureNanos >= FIRST_BACKOFF_NANOS
            && now - lastGeneralFailureNanos
                < Math.min(
                    FAILURE_EXPIRY_NANOS, 2 * (lastGeneralFailureNanos - firstGeneralFailureNanos))
        ? Optional.of(describePollFailure(lastFailureWithoutLane))
        : Optional.empty();
  }

  /**
   * Returns the reason for each lane whose polls currently fail.
   *
   * @param isFetching whether the client fetches a lane at present
   */
  Map<Integer, String> describeLaneFailures(long now, IntPredicate isFetching) {
    Map<Integer, String> reasons = new HashMap<>();
    failuresByLane.forEach((lane, failure) -> {
      if (!isFetching.test(lane)) {
        failure.retriedSinceNanos = now;
      }
      if (now - failure.retriedSinceNanos < FAILURE_EXPIRY_NANOS) {
        reasons.put(lane, failure.reason);
      }
    });
    failuresByLane.keySet().retainAll(reasons.keySet());
    return reasons;
  }

  private static String describePollFailure(Throwable thrown) {
    return "polls of the client fail: " + describeWithAdvice(thrown, "See the client's log");
  }

  private static String describeFailureAt(long offset, Throwable thrown) {
    return "reading from offset %d fails: %s"
        .formatted(
            offset,
            describeWithAdvice(
                thrown,
                "If the batch is damaged, move the partition's leader to an intact replica, or stop"
                    + " the group and reset its offset past the batch, which loses its messages"));
  }

  /** Whether the library of a compression codec cannot be loaded. */
  static boolean isCodecFailure(Throwable thrown) {
    return CauseChain.containsAnyOf(thrown, Error.class)
        && CODEC_PATTERN.matcher(CauseChain.root(thrown).toString()).find();
  }

  private static String describeWithAdvice(Throwable thrown, String defaultAdvice) {
    String root = CauseChain.root(thrown).toString();
    return root.strip().replaceAll("\\s+", " ").replaceFirst("\\.$", "")
        + ". "
        + (isCodecFailure(thrown)
            ? "This process cannot load the library of the batch's compression codec. Keep its jar"
                + " on the class path, set java.io.tmpdir to a folder that is writable and allows"
                + " execution, and restart"
            : defaultAdvice);
  }
}
