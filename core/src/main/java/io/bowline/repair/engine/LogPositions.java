// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.transport.engine.LogInspection.Unread;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalInt;

/**
 * Follows a group's positions from one check to the next. Once it has passed the end that a lane
 * had at some time, nothing that was sent before that time waits there. Not thread-safe.
 */
public final class LogPositions {
  /** Before any message, and safe to calculate with. */
  private static final long NEVER = Long.MIN_VALUE / 2;

  private final Map<Integer, Lane> lanes = new HashMap<>();

  /**
   * @param awaited what the group had not read at the time {@code awaitedAt}
   */
  private record Lane(long passedUntil, Unread awaited, long awaitedAt) {}

  /** Takes the positions that were looked up after a time. */
  void update(Map<Integer, Unread> unreadByLane, long now) {
    unreadByLane.forEach((lane, unread) ->
        lanes.put(
            lane, advance(lanes.getOrDefault(lane, new Lane(NEVER, unread, now)), unread, now)));
  }

  private static Lane advance(Lane before, Unread unread, long now) {
    if (unread.first() >= unread.end()) {
      return new Lane(now, unread, now);
    }
    if (unread.first() < before.awaited.first() || unread.end() < before.awaited.end()) {
      return new Lane(NEVER, unread, now); // the group was reset, or the log was truncated
    }
    return unread.first() >= before.awaited.end()
        ? new Lane(before.awaitedAt, unread, now)
        : before;
  }

  /** The time up to which the group has passed all of a lane, or of each if it is not known. */
  long passedUntil(OptionalInt lane) {
    Lane known = lanes.get(lane.orElse(-1));
    return known != null
        ? known.passedUntil
        : lanes.values().stream().mapToLong(Lane::passedUntil).min().orElse(NEVER);
  }
}
