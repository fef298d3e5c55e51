// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.engine.ThrottledLog;
import io.bowline.kafka.engine.connect.KafkaAdminCalls;
import io.bowline.kafka.engine.connect.KafkaErrorClassifier;
import io.bowline.transport.Loss;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides where a lane is read when it is assigned, and when the broker rejects its position. The
 * client never decides that, so nothing is skipped silently. A lane waits until its look-up has
 * succeeded; other lanes are read meanwhile. Confined to the polling thread.
 */
public final class StartPositionResolver {
  private static final Logger LOG = LoggerFactory.getLogger(StartPositionResolver.class);

  /** A lane whose position cannot be looked up for this long is logged. */
  private static final long LOOKUP_WARNING_DELAY_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** How a position relates to what the group has read. */
  enum StartKind {
    /** The lane starts at the group's commit. */
    COMMITTED,
    /** The lane starts at the oldest message, since the group has no commit for this log. */
    OLDEST,
    /**
     * The lane skips ahead to the oldest retained message, which is after those that were fetched.
     */
    SKIPPED_AHEAD,
    /**
     * The lane goes back to the oldest message, since those that were fetched are no longer in the
     * log.
     */
    REWOUND
  }

  /**
   * The offset at which reading of a lane starts or continues, and the messages that the group has
   * lost, if any.
   */
  record LaneStart(int lane, OffsetAndMetadata position, StartKind kind, @Nullable Loss loss) {}

  private static final class PendingLaneState {
    final OptionalLong rejectedOffset;
    final long waitingSinceNanos;
    long nextLookupNanos;
    @Nullable LaneStartLookup lookup;

    /**
     * How many look-ups in a row have shown that the group's committed offset belongs to an earlier
     * topic or log.
     */
    int commitMismatches;

    /** Why the look-ups fail, and what to do. */
    @Nullable String lookupFailureReason;

    PendingLaneState(OptionalLong rejectedOffset, long now) {
      this.rejectedOffset = rejectedOffset;
      waitingSinceNanos = now;
      nextLookupNanos = now;
    }

    void scheduleRetry(long now) {
      lookup = null;
      nextLookupNanos = now + SubscribedTopicMonitor.ID_RECHECK_INTERVAL_NANOS;
    }
  }

  private final Function<Set<Integer>, Map<Integer, LaneStartLookup>> lookups;
  private final SubscribedTopicMonitor topicMonitor;
  private final String topicAndGroup;
  private final Map<Integer, PendingLaneState> lanesAwaitingPosition = new HashMap<>();
  private final ThrottledLog throttledLog = new ThrottledLog(LOG);

  /**
   * Decides start positions from the results of these look-ups.
   *
   * @param topicAndGroup topic and group, for the log
   */
  StartPositionResolver(
      Function<Set<Integer>, Map<Integer, LaneStartLookup>> lookups,
      SubscribedTopicMonitor topicMonitor,
      String topicAndGroup) {
    this.lookups = lookups;
    this.topicMonitor = topicMonitor;
    this.topicAndGroup = topicAndGroup;
  }

  void onAssigned(int lane, long now) {
    lanesAwaitingPosition.put(lane, new PendingLaneState(OptionalLong.empty(), now));
  }

  /**
   * Makes a lane wait for a new position, after the broker has rejected its next offset as out of
   * range.
   */
  void onOffsetRejected(int lane, long position, long now) {
    lanesAwaitingPosition.putIfAbsent(lane, new PendingLaneState(OptionalLong.of(position), now));
  }

  /** Stops looking up the positions of revoked lanes. */
  void dropLanes(Set<Integer> lanes) {
    lanesAwaitingPosition.keySet().removeAll(lanes);
  }

  /** Whether a lane has no position, so that it must not be read. */
  boolean isAwaitingPosition(int lane) {
    return !lanesAwaitingPosition.isEmpty() && lanesAwaitingPosition.containsKey(lane);
  }

  /** The lanes that have no position, as a view. */
  Set<Integer> lanesAwaitingPosition() {
    return lanesAwaitingPosition.keySet();
  }

  /** Why lanes have no position, if their look-ups fail. */
  Map<Integer, String> failuresByLane() {
    Map<Integer, String> reasons = new HashMap<>();
    lanesAwaitingPosition.forEach((lane, state) -> {
      if (state.lookupFailureReason != null) {
        reasons.put(lane, state.lookupFailureReason);
      }
    });
    return reasons;
  }

  /** Whether any lane has no position. */
  boolean hasLanesAwaitingPosition() {
    return !lanesAwaitingPosition.isEmpty();
  }

  /**
   * Sends the look-ups that are due, and returns the lanes that have a position now. Does not wait.
   *
   * @param hasRecords whether a lane has fetched records: it skips ahead only after them, so that
   *     the loss is reported where it occurs
   * @throws RuntimeException if the subscription can never work again
   */
  List<LaneStart> resolveStarts(long now, IntPredicate hasRecords) {
    if (lanesAwaitingPosition.isEmpty()) {
      return List.of();
    }
    sendDueLookups(now);
    List<LaneStart> starts = new ArrayList<>();
    lanesAwaitingPosition.forEach((lane, state) -> {
      try {
        LaneStart start = resolveStart(lane, state, now).orElse(null);
        if (start != null) {
          state.lookupFailureReason = null;
          if (start.kind() != StartKind.SKIPPED_AHEAD || !hasRecords.test(lane)) {
            starts.add(start);
          }
        }
      } catch (CompletionException e) {
        onLookupFailed(lane, state, e, now);
      }
    });
    starts.forEach(start -> lanesAwaitingPosition.remove(start.lane()));
    logLanesWithoutCommit(starts);
    return starts;
  }

  private Optional<LaneStart> resolveStart(int lane, PendingLaneState state, long now) {
    LaneStartLookup lookup = state.lookup;
    if (lookup == null || !lookup.topic().isDone()) {
      return Optional.empty();
    }
    if (!topicMonitor.checkSameTopicId(lookup.topic().join())) {
      state.commitMismatches = 0;
      state.scheduleRetry(now);
      return Optional.empty();
    }
    if (state.rejectedOffset.isEmpty()) {
      return lookup.commit().isDone()
          ? startFromCommit(lane, state, lookup, now)
          : Optional.empty();
    }
    return Optional.ofNullable(lookup.log().getNow(null))
        .map(log -> startAfterOffsetOutOfRange(lane, state.rejectedOffset.getAsLong(), log));
  }

  private void sendDueLookups(long now) {
    Set<Integer> due = new HashSet<>();
    lanesAwaitingPosition.forEach((lane, state) -> {
      if (state.lookup == null && now - state.nextLookupNanos >= 0) {
        due.add(lane);
      }
    });
    if (!due.isEmpty()) {
      lookups
          .apply(due)
          .forEach((lane, lookup) ->
              Objects.requireNonNull(lanesAwaitingPosition.get(lane)).lookup = lookup);
    }
  }

  private Optional<LaneStart> startFromCommit(
      int lane, PendingLaneState state, LaneStartLookup lookup, long now) {
    OffsetAndMetadata commit = lookup.commit().join().orElse(null);
    if (commit != null && topicMonitor.isForCurrentTopic(commit)) {
      return Optional.of(new LaneStart(lane, commit, StartKind.COMMITTED, null));
    }
    LaneStartLookup.PartitionLogState log = lookup.log().getNow(null);
    if (log == null) {
      return Optional.empty();
    }
    if (commit != null
        && !topicMonitor.isForDeletedTopic(commit)
        && !isCommitAheadOfLog(commit, log.leaderEpoch())) {
      return Optional.of(new LaneStart(lane, commit, StartKind.COMMITTED, null));
    }
    if (commit != null
        && ++state.commitMismatches < SubscribedTopicMonitor.ANSWERS_TO_CONFIRM_NEW_ID) {
      state.scheduleRetry(now); // the broker that answered may lag behind the commit
      return Optional.empty();
    }
    // Kafka deletes a topic's committed offsets with it, so a lane without a commit may also
    // belong to a recreated topic.
    boolean deleted = commit != null || topicMonitor.sawDeletionOf(lane);
    Loss loss =
        deleted ? KafkaMessageLosses.byDeletion(topicMonitor.confirmedTopicId(), lane, log) : null;
    return Optional.of(startAtOldest(lane, log, StartKind.OLDEST, loss));
  }

  /**
   * Whether a commit has a higher leader epoch than its partition. Epochs never decrease, so such a
   * commit is for another log.
   */
  public static boolean isCommitAheadOfLog(
      OffsetAndMetadata commit, Optional<Integer> leaderEpoch) {
    return commit.leaderEpoch().orElse(0) > leaderEpoch.orElse(Integer.MAX_VALUE);
  }

  /**
   * Restarts a lane at its oldest message after its offset was out of range. The offset at which
   * Kafka's client sees the logs diverge is not used: the client compares leader epochs, which
   * start again with a recreated topic, and earlier messages may never have been read.
   */
  private LaneStart startAfterOffsetOutOfRange(
      int lane, long position, LaneStartLookup.PartitionLogState log) {
    return position < log.oldestOffset()
        ? startAtOldest(
            lane,
            log,
            StartKind.SKIPPED_AHEAD,
            KafkaMessageLosses.byRetention(topicMonitor.confirmedTopicId(), lane, position, log))
        : startAtOldest(
            lane,
            log,
            StartKind.REWOUND,
            KafkaMessageLosses.byTruncation(topicMonitor.confirmedTopicId(), lane, position, log));
  }

  private static LaneStart startAtOldest(
      int lane, LaneStartLookup.PartitionLogState log, StartKind kind, @Nullable Loss loss) {
    return new LaneStart(lane, new OffsetAndMetadata(log.oldestOffset()), kind, loss);
  }

  private void onLookupFailed(
      int lane, PendingLaneState state, CompletionException failure, long now) {
    rethrowIfFatal(failure);
    state.scheduleRetry(now);
    state.lookupFailureReason =
        "the look-up of the position fails: %s. Check the lane's leader and the group's coordinator"
            .formatted(KafkaAdminCalls.unwrapCause(failure).toString().replaceFirst("\\.$", ""));
    if (now - state.waitingSinceNanos >= LOOKUP_WARNING_DELAY_NANOS) {
      throttledLog.warn(
          "{} lane {} is not read, because the look-up of its position fails; it is retried. If"
              + " this lasts, check the topic, the lane's leader and the group's coordinator: {}",
          topicAndGroup,
          lane,
          KafkaAdminCalls.unwrapCause(failure).toString());
    }
  }

  private static void rethrowIfFatal(CompletionException failure) {
    if (failure.getCause() instanceof RuntimeException cause
        && KafkaErrorClassifier.isFatalForSubscription(cause)) {
      throw cause;
    }
  }

  private void logLanesWithoutCommit(List<LaneStart> starts) {
    Set<Integer> lanes = new TreeSet<>();
    for (LaneStart start : starts) {
      if (start.kind() == StartKind.OLDEST && start.loss() == null) {
        lanes.add(start.lane());
      }
    }
    if (!lanes.isEmpty()) {
      LOG.info(
          "{} has no committed offsets for lanes {}, and starts with their oldest messages. Unless"
              + " the group or these lanes are new, check the name of the group, and whether it had"
              + " no member for offsets.retention.minutes",
          topicAndGroup,
          lanes);
    }
  }
}
