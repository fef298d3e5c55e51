// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.group;

import java.time.Duration;
import java.util.Map;

/** The time for which a group has stayed at one position of a queue. Not thread-safe. */
final class Standstill {
  private final long position;
  private final long sinceNanos = System.nanoTime();

  /** The end of the queue when the messages behind the position were last searched. */
  long searchedUpToOffset;

  /** Whether the user has been notified of this standstill. */
  boolean reported;

  private Standstill(long position) {
    this.position = position;
  }

  /** Returns the known standstill of a queue, or records a new one if its position has changed. */
  static <Q> Standstill recordPosition(Map<Q, Standstill> byQueue, Q queue, long position) {
    return byQueue.merge(
        queue,
        new Standstill(position),
        (known, fresh) -> known.position == position ? known : fresh);
  }

  boolean hasLasted(Duration time) {
    return System.nanoTime() - sinceNanos >= time.toNanos();
  }
}
