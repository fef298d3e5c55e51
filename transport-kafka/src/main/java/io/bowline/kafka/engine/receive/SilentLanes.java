// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.kafka.engine.connect.KafkaAnswers;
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
public final class SilentLanes {
  /** How long a lane is silent before the first request, and the interval of requests. */
  static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** How long stored messages may take to arrive: the client's request timeout. */
  static final long BEHIND_NANOS = TimeUnit.SECONDS.toNanos(30);

  /**
   * How many requests in a row must fail before that is reported: one fails whenever a leader
   * changes.
   */
  private static final int PROOF = 2;

  /** Stands for the position of a lane whose position has not been looked up yet. */
  static final long UNKNOWN = Long.MAX_VALUE;

  private static final class Silence {
    final long position;
    long askAt;
    @Nullable CompletableFuture<Long> end;
    int failures;
    boolean behind;
    long behindSince;
    @Nullable String why;

    Silence(long position, long now) {
      this.position = position;
      askAt = now + PERIOD_NANOS;
    }
  }

  private final Function<Set<Integer>, Map<Integer, CompletableFuture<Long>>> ends;
  private final Map<Integer, Silence> silent = new HashMap<>();

  /**
   * Checks silent lanes through this look-up.
   *
   * @param ends the offset up to which each lane can be read, or a failure whose message says why
   *     that is not known
   */
  public SilentLanes(Function<Set<Integer>, Map<Integer, CompletableFuture<Long>>> ends) {
    this.ends = ends;
  }

  /**
   * Sends the requests that are due, and returns why lanes cannot be read.
   *
   * @param positions of the lanes that should be read at present
   */
  Map<Integer, String> check(Map<Integer, Long> positions, long now) {
    silent
        .entrySet()
        .removeIf(lane -> lane.getValue().position != positions.getOrDefault(lane.getKey(), -1L));
    Set<Integer> due = new HashSet<>();
    Map<Integer, String> reasons = new HashMap<>();
    positions.forEach(
        (lane, position) -> {
          Silence silence = silent.computeIfAbsent(lane, any -> new Silence(position, now));
          takeAnswer(silence, now);
          if (silence.end == null && now - silence.askAt >= 0) {
            due.add(lane);
            silence.askAt = now + PERIOD_NANOS;
          }
          if (silence.why != null) {
            reasons.put(lane, silence.why);
          }
        });
    if (!due.isEmpty()) {
      Map<Integer, CompletableFuture<Long>> asked = ends.apply(due);
      silent.forEach((lane, silence) -> silence.end = asked.getOrDefault(lane, silence.end));
    }
    return reasons;
  }

  private static void takeAnswer(Silence silence, long now) {
    CompletableFuture<Long> end = silence.end;
    if (end == null || !end.isDone()) {
      return;
    }
    silence.end = null;
    try {
      answered(silence, end.join(), now);
    } catch (CompletionException e) {
      silence.behind = false;
      silence.askAt = now;
      if (++silence.failures >= PROOF) {
        silence.why = KafkaAnswers.cause(e).getMessage();
      }
    }
  }

  private static void answered(Silence silence, long end, long now) {
    if (!silence.behind) {
      silence.behindSince = now;
    }
    silence.behind = end > silence.position;
    silence.failures = 0;
    silence.why =
        silence.behind && now - silence.behindSince >= BEHIND_NANOS
            ? ("the leader has messages from offset %d on, but fetches do not return them. See the"
                    + " logs of the client and of that broker; on a slow link, lower"
                    + " fetch.max.bytes")
                .formatted(silence.position)
            : null;
  }
}
