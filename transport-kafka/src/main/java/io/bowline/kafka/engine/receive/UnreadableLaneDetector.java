// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.kafka.engine.connect.KafkaAdminCalls;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Distinguishes a quiet lane from one that cannot be read. The client retries fetches without a
 * word if a partition has no leader, or its leader cannot be reached or returns errors. So the
 * leader of a silent lane is asked for the end of its log. Times are those of {@code
 * System.nanoTime}. Confined to the polling thread, which never waits here.
 */
public final class UnreadableLaneDetector {
  /**
   * How long a lane may deliver nothing before its end offset is looked up, and the interval of
   * further look-ups.
   */
  static final long CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** How long stored messages may take to arrive: the client's request timeout. */
  static final long MAX_FETCH_DELAY_NANOS = TimeUnit.SECONDS.toNanos(30);

  /**
   * How many requests in a row must fail before that is reported: one fails whenever a leader
   * changes.
   */
  private static final int FAILURES_BEFORE_REPORT = 2;

  /** Stands for the position of a lane whose position has not been looked up yet. */
  static final long UNKNOWN_POSITION = Long.MAX_VALUE;

  private static final class IdleLaneState {
    final long position;
    long nextLookupNanos;
    @Nullable CompletableFuture<Long> pendingEndOffset;
    int consecutiveFailures;
    boolean behindLogEnd;
    long behindSinceNanos;
    @Nullable String failureReason;

    IdleLaneState(long position, long now) {
      this.position = position;
      nextLookupNanos = now + CHECK_INTERVAL_NANOS;
    }
  }

  private final Function<Set<Integer>, Map<Integer, CompletableFuture<Long>>> endOffsetLookup;
  private final Map<Integer, IdleLaneState> idleStateByLane = new HashMap<>();

  /**
   * Creates a detector that compares the position of each idle lane with its end offset.
   *
   * @param endOffsetLookup the offset up to which each lane can be read, or a failure whose message
   *     says why that is not known
   */
  public UnreadableLaneDetector(
      Function<Set<Integer>, Map<Integer, CompletableFuture<Long>>> endOffsetLookup) {
    this.endOffsetLookup = endOffsetLookup;
  }

  /**
   * Sends the requests that are due, and returns why lanes cannot be read.
   *
   * @param positions of the lanes that should be read at present
   */
  Map<Integer, String> findUnreadableLanes(Map<Integer, Long> positions, long now) {
    idleStateByLane
        .entrySet()
        .removeIf(lane -> lane.getValue().position != positions.getOrDefault(lane.getKey(), -1L));
    Set<Integer> due = new HashSet<>();
    Map<Integer, String> reasons = new HashMap<>();
    positions.forEach((lane, position) -> {
      IdleLaneState silence =
          idleStateByLane.computeIfAbsent(lane, _ -> new IdleLaneState(position, now));
      applyFinishedLookup(silence, now);
      if (silence.pendingEndOffset == null && now - silence.nextLookupNanos >= 0) {
        due.add(lane);
        silence.nextLookupNanos = now + CHECK_INTERVAL_NANOS;
      }
      if (silence.failureReason != null) {
        reasons.put(lane, silence.failureReason);
      }
    });
    if (!due.isEmpty()) {
      Map<Integer, CompletableFuture<Long>> asked = endOffsetLookup.apply(due);
      idleStateByLane.forEach((lane, silence) ->
          silence.pendingEndOffset = asked.getOrDefault(lane, silence.pendingEndOffset));
    }
    return reasons;
  }

  private static void applyFinishedLookup(IdleLaneState silence, long now) {
    CompletableFuture<Long> end = silence.pendingEndOffset;
    if (end == null || !end.isDone()) {
      return;
    }
    silence.pendingEndOffset = null;
    try {
      onEndOffset(silence, end.join(), now);
    } catch (CompletionException e) {
      silence.behindLogEnd = false;
      silence.nextLookupNanos = now;
      if (++silence.consecutiveFailures >= FAILURES_BEFORE_REPORT) {
        silence.failureReason = KafkaAdminCalls.unwrapCause(e).getMessage();
      }
    }
  }

  private static void onEndOffset(IdleLaneState silence, long endOffset, long now) {
    if (!silence.behindLogEnd) {
      silence.behindSinceNanos = now;
    }
    silence.behindLogEnd = endOffset > silence.position;
    silence.consecutiveFailures = 0;
    silence.failureReason =
        silence.behindLogEnd && now - silence.behindSinceNanos >= MAX_FETCH_DELAY_NANOS
            ? ("the leader has messages from offset %d on, but fetches do not return them. See the"
                    + " logs of the client and of that broker; on a slow link, lower"
                    + " fetch.max.bytes")
                .formatted(silence.position)
            : null;
  }
}
