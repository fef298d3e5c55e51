// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.group;

import java.time.Duration;
import java.util.Map;

/** The time for which a group has stayed at one position of a queue. Not thread-safe. */
final class StalledQueuePosition {
  private final long position;
  private final long sinceNanos = System.nanoTime();

  /**
   * The queue's end offset at the time when the messages after the stalled position were last
   * searched.
   */
  long searchedUpToOffset;

  /** Whether it was already reported that the group is stalled at this position. */
  boolean reported;

  private StalledQueuePosition(long position) {
    this.position = position;
  }

  /**
   * Returns the record of how long the group has been at this position of a queue. A changed
   * position starts a new record.
   */
  static <Q> StalledQueuePosition recordPosition(
      Map<Q, StalledQueuePosition> byQueue, Q queue, long position) {
    return byQueue.merge(
        queue,
        new StalledQueuePosition(position),
        (known, fresh) -> known.position == position ? known : fresh);
  }

  boolean hasLasted(Duration time) {
    return System.nanoTime() - sinceNanos >= time.toNanos();
  }
}
