// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;

/**
 * Skips polls of the client for a moment while a backlog is handed out. Otherwise a lane with quick
 * handlers would be paused again and again, and would then wait for a fetch of the idle lanes,
 * which the broker answers after {@code fetch.max.wait.ms}. Times are those of {@code
 * System.nanoTime}. Pure; confined to the polling thread.
 */
final class FetchPace {
  /** The longest time without a poll. */
  static final long LONGEST_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** A lane that returns so much in one poll probably has a backlog. */
  static final long BACKLOG_BYTES = 64 << 10;

  /** How long a lane without fetched records is expected to have more at the broker. */
  private static final long BACKLOG_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The lanes with a backlog, and when each last had fetched records. */
  private final Map<Integer, Long> backlogs = new HashMap<>();

  private boolean skips;
  private long polledAt;

  /** The client was polled. */
  void polled(long now) {
    polledAt = now;
    skips = false;
  }

  /** That poll returned so many bytes of a lane. */
  void returned(int lane, long bytes) {
    if (bytes >= BACKLOG_BYTES) {
      backlogs.put(lane, polledAt);
      skips = true;
    }
  }

  /**
   * For how many nanoseconds the client need not be polled; 0 if a lane with a backlog has run out.
   *
   * @param hasRecords whether a lane has fetched records
   */
  long rest(long now, IntPredicate hasRecords) {
    long rest = untilDue(now);
    if (rest == 0) {
      return 0;
    }
    for (var lanes = backlogs.entrySet().iterator(); lanes.hasNext(); ) {
      Map.Entry<Integer, Long> lane = lanes.next();
      if (hasRecords.test(lane.getKey())) {
        lane.setValue(now);
      } else if (now - lane.getValue() < BACKLOG_NANOS) {
        return 0;
      } else {
        lanes.remove();
      }
    }
    return rest;
  }

  /** In how many nanoseconds the client must be polled at the latest; 0 without a backlog. */
  long untilDue(long now) {
    return skips ? Math.max(0, LONGEST_NANOS - (now - polledAt)) : 0;
  }

  /** These lanes were revoked. */
  void drop(Set<Integer> lanes) {
    backlogs.keySet().removeAll(lanes);
    skips = false;
  }
}
